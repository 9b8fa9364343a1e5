// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Layout;
using Raft.KeyValue.Ports;

namespace Raft.Serving.Caching;

/// <summary>Passes each key to the cache for its keyspace.</summary>
internal sealed class StoreCache(VersionCache versions, RecentHistory history) : IStoreCache
{
    public byte[]? Get(ReadOnlySpan<byte> key, long revision) => key[0] switch
    {
        KeyLayout.Current => versions.Get(key, revision),
        KeyLayout.Changes => history.Get(KeyLayout.PositionOf(key), revision),
        _ => null,
    };

    public void Add(ReadOnlySpan<byte> key, long revision, ReadOnlySpan<byte> record)
    {
        if (key[0] == KeyLayout.Current)
            versions.Add(key, revision, record);
    }

    public IOrderedCursor OpenHistoryCursor(IOrderedReader ordered, long revision) => new HistoryCursor(history, ordered, revision);

    public void Update(OrderedBatch batch, long revision)
    {
        versions.Update(batch, revision);
        history.Update(batch, revision);
    }

    public void Reset(long revision)
    {
        versions.Reset(revision);
        history.Reset(revision);
    }
}
