// SPDX-License-Identifier: Apache-2.0

namespace Raft.Agent.Stores;

/// <summary>Stores objects under names such as <c>a/b/c</c>, relative to the prefix of the store. Instances are thread-safe.</summary>
/// <remarks>
/// Objects become visible atomically. All methods and streams retry transient failures, and throw
/// <see cref="ObjectStoreException"/> if a failure is permanent or persists. The streams support only asynchronous I/O.
/// </remarks>
internal interface IObjectStore : IDisposable
{
    /// <summary>Returns the location of an object for messages and status fields, such as <c>s3://bucket/prefix/name</c>.</summary>
    string GetUri(string name);

    /// <summary>Creates or replaces an object of unknown length, with bounded memory, and returns its size in bytes.</summary>
    /// <param name="write">
    /// Writes the content. The upload is committed if it returns, and aborted if it throws. Disposing the stream has no effect.
    /// </param>
    Task<long> UploadAsync(string name, Func<Stream, Task> write, CancellationToken cancellationToken);

    /// <summary>Creates or replaces a small object with a single request.</summary>
    Task PutAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken);

    /// <summary>
    /// Creates a small object. Returns false if it already exists, possibly because an earlier attempt within this call created it.
    /// </summary>
    /// <remarks>Stores without conditional writes replace the object and return true, so do not use this method as a lock.</remarks>
    Task<bool> TryCreateAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken);

    /// <summary>Starts a download that resumes after interruptions. The stream cannot seek, but reports its length and position.</summary>
    /// <exception cref="ObjectStoreException">The reason is <see cref="StoreFailure.ObjectMissing"/> for an unknown name.</exception>
    Task<Stream> OpenReadAsync(string name, CancellationToken cancellationToken);

    /// <summary>Lists all objects whose names start with a prefix, at any depth and in no particular order.</summary>
    IAsyncEnumerable<StoredObject> ListAsync(string prefix, CancellationToken cancellationToken);

    /// <summary>Deletes an object. An object that does not exist counts as deleted.</summary>
    Task<DeleteOutcome> DeleteAsync(string name, CancellationToken cancellationToken);

    /// <summary>Removes the parts of uploads that were neither committed nor aborted, and returns the number of uploads removed.</summary>
    Task<int> AbortAbandonedUploadsAsync(string prefix, DateTimeOffset startedBefore, CancellationToken cancellationToken);
}

/// <param name="ModifiedAt">The time of the last write, according to the clock of the store.</param>
internal sealed record StoredObject(string Name, long Bytes, DateTimeOffset ModifiedAt);

internal enum DeleteOutcome
{
    Deleted,

    /// <summary>A retention period or a legal hold protects the object, which remains visible.</summary>
    Locked,
}
