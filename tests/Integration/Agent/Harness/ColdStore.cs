// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Stores;

namespace Raft.Agent.Tests.Harness;

/// <summary>A store whose lifecycle rule has moved some objects to an archive tier.</summary>
internal sealed class ColdStore(IObjectStore inner, IReadOnlySet<string> cold) : IObjectStore
{
    public Task<Stream> OpenReadAsync(string name, CancellationToken cancellationToken) => cold.Contains(name)
        ? Task.FromException<Stream>(new ObjectStoreException(StoreFailure.ColdStorage, $"cannot read {name}"))
        : inner.OpenReadAsync(name, cancellationToken);

    public Task<long> UploadAsync(string name, Func<Stream, Task> write, CancellationToken cancellationToken) =>
        inner.UploadAsync(name, write, cancellationToken);

    public Task<bool> TryCreateAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) =>
        inner.TryCreateAsync(name, content, cancellationToken);

    public Task PutAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) =>
        inner.PutAsync(name, content, cancellationToken);

    public string GetUri(string name) => inner.GetUri(name);

    public IAsyncEnumerable<StoredObject> ListAsync(string prefix, CancellationToken cancellationToken) =>
        inner.ListAsync(prefix, cancellationToken);

    public Task<DeleteOutcome> DeleteAsync(string name, CancellationToken cancellationToken) => inner.DeleteAsync(name, cancellationToken);

    public Task<int> AbortAbandonedUploadsAsync(string prefix, DateTimeOffset startedBefore, CancellationToken cancellationToken) =>
        inner.AbortAbandonedUploadsAsync(prefix, startedBefore, cancellationToken);

    public void Dispose() => inner.Dispose();
}
