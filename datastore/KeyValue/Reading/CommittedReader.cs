// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Layout;
using Raft.KeyValue.Ports;

namespace Raft.KeyValue.Reading;

/// <summary>Reads committed data. Looks up current versions in the cache first.</summary>
/// <param name="ordered">The ordered store or a view of it.</param>
/// <param name="cache">The cache, if any.</param>
/// <param name="revision">The current revision of <paramref name="ordered"/>.</param>
internal sealed class CommittedReader(IOrderedReader ordered, IVersionCache? cache, long revision) : IStateReader
{
    public StoreSizes Sizes { get; init; } = StoreSizes.Default;

    public bool TryGet(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value)
    {
        var found = cache is not null && key[0] == KeyLayout.Current ? GetCached(cache, key) : ordered.Get(key);
        value = found;
        return found is not null;
    }

    public IForwardCursor OpenCursor() => new Cursor(ordered.OpenCursor());

    public IForwardCursor OpenCursor(byte[] end) => new Cursor(ordered.OpenCursor(end));

    public IForwardCursor OpenValueCursor() => new Cursor(ordered.OpenValueCursor());

    private byte[]? GetCached(IVersionCache cache, ReadOnlySpan<byte> key)
    {
        if (cache.Get(key, revision) is { } cached)
            return cached;
        var found = ordered.Get(key);
        if (found is not null)
            cache.Add(key, revision, found);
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
