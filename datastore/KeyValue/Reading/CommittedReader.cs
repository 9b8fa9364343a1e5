// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Layout;
using Raft.KeyValue.Ports;

namespace Raft.KeyValue.Reading;

/// <summary>Reads committed data. Asks the cache first.</summary>
/// <param name="ordered">The ordered store or a view of it.</param>
/// <param name="cache">The cache, if any.</param>
/// <param name="revision">The current revision of <paramref name="ordered"/>.</param>
internal sealed class CommittedReader(IOrderedReader ordered, IStoreCache? cache, long revision) : IStateReader
{
    public StoreSizes Sizes { get; init; } = StoreSizes.Default;

    /// <summary>Whether the cache gets the records that it lacks. Many lookups would evict all of its entries.</summary>
    public bool FillsCache { get; init; } = true;

    public bool TryGet(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value)
    {
        var found = cache?.Get(key, revision) ?? ReadStore(key);
        value = found;
        return found is not null;
    }

    public IForwardCursor OpenCursor() => new Cursor(ordered.OpenCursor());

    public IForwardCursor OpenCursor(byte[] end) => new Cursor(ordered.OpenCursor(end));

    public IForwardCursor OpenValueCursor() => new Cursor(ordered.OpenValueCursor());

    public IForwardCursor OpenHistoryCursor() =>
        cache is null ? OpenCursor(KeyLayout.EndOf(KeyLayout.Changes)) : new Cursor(cache.OpenHistoryCursor(ordered, revision));

    private byte[]? ReadStore(ReadOnlySpan<byte> key)
    {
        var found = ordered.Get(key);
        if (found is not null && FillsCache)
            cache?.Add(key, revision, found);
        return found;
    }

    private sealed class Cursor(IOrderedCursor cursor) : IForwardCursor
    {
        public ReadOnlySpan<byte> Key => cursor.Key;

        public ReadOnlySpan<byte> Value => cursor.Value;

        public long SkippedEntries => cursor.SkippedEntries;

        public bool SeekAtOrAfter(ReadOnlySpan<byte> key) => cursor.SeekAtOrAfter(key);

        public bool MoveNext() => cursor.MoveNext();

        public void Dispose() => cursor.Dispose();
    }
}
