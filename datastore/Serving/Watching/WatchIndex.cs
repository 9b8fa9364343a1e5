// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.KeyValue.Reading;

namespace Raft.Serving.Watching;

/// <summary>
/// Finds the watchers of a key. Single-key watchers are kept in a hash table and range watchers in an interval tree, so a search does not
/// visit watchers of other keys.
/// </summary>
internal sealed class WatchIndex
{
    private readonly Dictionary<ByteString, HashSet<Watcher>> _keys = new(KeyComparer.Instance);
    private readonly Dictionary<ByteString, HashSet<Watcher>>.AlternateLookup<ReadOnlySpan<byte>> _keysBySpan;
    private readonly Dictionary<WatchedRange, HashSet<Watcher>> _ranges = [];
    private readonly RangeTree _tree = new();

    public WatchIndex() => _keysBySpan = _keys.GetAlternateLookup<ReadOnlySpan<byte>>();

    public int Count { get; private set; }

    /// <summary>All watchers. The index must not change during the iteration.</summary>
    public IEnumerable<Watcher> All => _keys.Values.Concat(_ranges.Values).SelectMany(static watchers => watchers);

    public void Add(Watcher watcher)
    {
        Count++;
        if (watcher.Range.IsSingleKey)
        {
            if (!_keys.TryGetValue(watcher.Range.First, out var watchers))
                _keys.Add(watcher.Range.First, watchers = []);
            watchers.Add(watcher);
            return;
        }

        if (!_ranges.TryGetValue(watcher.Range, out var ranged))
        {
            _ranges.Add(watcher.Range, ranged = []);
            _tree.Add(watcher.Range, ranged);
        }

        ranged.Add(watcher);
    }

    public void Remove(Watcher watcher)
    {
        if (watcher.Range.IsSingleKey)
        {
            if (!_keys.TryGetValue(watcher.Range.First, out var watchers) || !watchers.Remove(watcher))
                return;
            if (watchers.Count == 0)
                _keys.Remove(watcher.Range.First);
        }
        else
        {
            if (!_ranges.TryGetValue(watcher.Range, out var ranged) || !ranged.Remove(watcher))
                return;
            if (ranged.Count == 0)
            {
                _ranges.Remove(watcher.Range);
                _tree.Remove(watcher.Range);
            }
        }

        Count--;
    }

    /// <summary>Finds the watchers that need the given change and appends them to the list.</summary>
    public void Find(ReadOnlySpan<byte> key, long revision, bool isDelete, List<Watcher> found)
    {
        var count = found.Count;
        Find(key, found);
        for (var i = count; i < found.Count; i++)
        {
            if (found[i].Accepts(revision, isDelete))
                found[count++] = found[i];
        }

        found.RemoveRange(count, found.Count - count);
    }

    private void Find(ReadOnlySpan<byte> key, List<Watcher> found)
    {
        if (_keysBySpan.TryGetValue(key, out var watchers))
            found.AddRange(watchers);
        _tree.Find(key, found);
    }
}
