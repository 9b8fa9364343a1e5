// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Stores;

namespace Raft.Agent.Tests.Harness;

/// <summary>Simulates a crash between the two writes of a backup: only the first one reaches the store.</summary>
/// <param name="manifestFirst">Whether to reverse the order of the writes, like an agent that commits its data last.</param>
internal sealed class SingleWriteStore(IObjectStore inner, bool manifestFirst) : IObjectStore
{
    private bool _hasWritten;

    public async Task<long> UploadAsync(string name, Func<Stream, Task> write, CancellationToken cancellationToken)
    {
        if (!manifestFirst)
            return await BeginWrite().UploadAsync(name, write, cancellationToken);
        await write(Stream.Null);
        return 0;
    }

    public Task<bool> TryCreateAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) =>
        BeginWrite().TryCreateAsync(name, content, cancellationToken);

    public Task PutAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) =>
        BeginWrite().PutAsync(name, content, cancellationToken);

    public string GetUri(string name) => inner.GetUri(name);

    public Task<Stream> OpenReadAsync(string name, CancellationToken cancellationToken) => inner.OpenReadAsync(name, cancellationToken);

    public IAsyncEnumerable<StoredObject> ListAsync(string prefix, CancellationToken cancellationToken) =>
        inner.ListAsync(prefix, cancellationToken);

    public Task<DeleteOutcome> DeleteAsync(string name, CancellationToken cancellationToken) =>
        BeginWrite().DeleteAsync(name, cancellationToken);

    public Task<int> AbortAbandonedUploadsAsync(string prefix, DateTimeOffset startedBefore, CancellationToken cancellationToken) =>
        BeginWrite().AbortAbandonedUploadsAsync(prefix, startedBefore, cancellationToken);

    public void Dispose() => inner.Dispose();

    private IObjectStore BeginWrite() =>
        Interlocked.Exchange(ref _hasWritten, true) ? throw new ObjectStoreException(StoreFailure.Unavailable, "simulated crash") : inner;
}
