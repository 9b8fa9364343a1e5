// SPDX-License-Identifier: Apache-2.0

namespace Raft.Agent.Stores.Transfers;

/// <summary>
/// The low-level operations of one storage provider. Each call is one attempt, and must be safe to repeat after an unknown outcome.
/// </summary>
/// <remarks>A key is a validated object name including the prefix. An <see cref="ObjectStoreException"/> is never retried.</remarks>
internal interface IStoreProvider : IDisposable
{
    /// <summary>The location of the bucket, without a trailing slash.</summary>
    string Uri { get; }

    /// <summary>The configured URL of the server, if <see cref="Uri"/> does not show it.</summary>
    string? Endpoint => null;

    /// <summary>Returns false if the object exists and <paramref name="overwrite"/> is false.</summary>
    Task<bool> PutAsync(string key, UploadBody body, bool overwrite, CancellationToken cancellationToken);

    Task<IMultipartUpload> StartUploadAsync(string key, CancellationToken cancellationToken);

    Task<ObjectDownload> GetAsync(string key, long offset, CancellationToken cancellationToken);

    Task<ListingPage<StoredObject>> ListAsync(ListingQuery query, CancellationToken cancellationToken);

    Task<ListingPage<UnfinishedUpload>> ListUploadsAsync(ListingQuery query, CancellationToken cancellationToken);

    Task<DeleteOutcome> DeleteAsync(string key, CancellationToken cancellationToken);

    /// <summary>Returns the failure reason for a provider-specific exception, or null for any other exception.</summary>
    StoreFailure? Classify(Exception exception);
}

/// <summary>Receives the parts of one object in order, one at a time. No part is empty.</summary>
internal interface IMultipartUpload
{
    Task PutPartAsync(PartPosition part, UploadBody body, CancellationToken cancellationToken);

    Task CommitAsync(CancellationToken cancellationToken);

    Task AbortAsync(CancellationToken cancellationToken);
}

/// <param name="Number">The part number, starting at 1.</param>
internal readonly record struct PartPosition(int Number, long Offset, bool IsLast);

/// <param name="Bytes">The length of <paramref name="Content"/>, which starts at the requested offset.</param>
/// <param name="Version">A value that changes when the object is replaced.</param>
internal sealed record ObjectDownload(Stream Content, long Bytes, string? Version);

internal sealed record ListingQuery(string Prefix, int PageSize, string? PageToken);

internal sealed record ListingPage<T>(IReadOnlyList<T> Items, string? NextPageToken = null);

internal sealed record UnfinishedUpload(DateTimeOffset StartedAt, Func<CancellationToken, Task> AbortAsync);
