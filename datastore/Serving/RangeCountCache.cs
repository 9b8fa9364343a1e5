// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.KeyValue.Ports;

namespace Raft.Serving;

/// <summary>Holds the most recent range counts.</summary>
internal sealed class RangeCountCache : IRangeCountCache
{
    private const int EntriesMax = 256;

    /// <summary>
    /// The maximum number of entries with the same range end, so that a paginating client does not evict all other entries.
    /// </summary>
    private const int EntriesPerEndMax = 16;

    /// <summary>The maximum total size of an entry's two keys, in bytes. Clients choose the keys, so their size must be bounded.</summary>
    private const int KeyBytesMax = 2_048;

    private readonly Lock _lock = new();

    /// <summary>The entries, least recently added first.</summary>
    private readonly List<RangeCount> _entries = [];

    public RangeCount? Find(ByteString first, ByteString end, long revision)
    {
        RangeCount? closest = null;
        lock (_lock)
        {
            foreach (var entry in _entries)
            {
                var isUsable = entry.Revision == revision && entry.End == end && entry.First.Span.SequenceCompareTo(first.Span) <= 0;
                if (isUsable && (closest is null || entry.First.Span.SequenceCompareTo(closest.First.Span) > 0))
                    closest = entry;
            }
        }

        return closest;
    }

    public void Add(RangeCount count)
    {
        if (count.First.Length + count.End.Length > KeyBytesMax)
            return;
        lock (_lock)
        {
            // Keep one entry per range, so that a range that is counted often does not evict the others.
            _entries.RemoveAll(entry => entry.End == count.End && entry.First == count.First);
            if (_entries.Count(entry => entry.End == count.End) == EntriesPerEndMax)
                _entries.RemoveAt(_entries.FindIndex(entry => entry.End == count.End));
            else if (_entries.Count == EntriesMax)
                _entries.RemoveAt(0);
            _entries.Add(count);
        }
    }
}
