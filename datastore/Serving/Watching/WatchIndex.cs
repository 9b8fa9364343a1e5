// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.KeyValue.Reading;

namespace Raft.Serving.Watching;

/// <summary>
/// Finds the watchers of a key. Single-key watchers are kept in a hash table and range watchers in an interval tree, so a search does not
/// visit watchers of other keys.
/// </summary>
/// <remarks>
/// The tree is a sorted array, in which each node contains the maximum range end in its subtree. The tree is rebuilt on the next search
/// after a range has been added, or after half of the ranges have been removed. Rebuilds are rare, because all watchers of the same range
/// share a node.
/// </remarks>
internal sealed class WatchIndex
{
    private readonly Dictionary<ByteString, HashSet<Watcher>> _keys = new(KeyComparer.Instance);
    private readonly Dictionary<ByteString, HashSet<Watcher>>.AlternateLookup<ReadOnlySpan<byte>> _keysBySpan;
    private readonly Dictionary<WatchedRange, HashSet<Watcher>> _ranges = [];
    private RangeNode[]? _tree;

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
            _tree = null;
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
                // The node stays in the tree without watchers. A rebuild after each removal would take quadratic time if every event of a
                // revision removes a watcher.
                _ranges.Remove(watcher.Range);
                if (_tree is { } tree && _ranges.Count <= tree.Length / 2)
                    _tree = null;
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
        if (_ranges.Count == 0)
            return;
        var tree = _tree ??= BuildTree();
        Find(tree, 0, tree.Length, key, found);
    }

    private static void Find(RangeNode[] tree, int start, int end, ReadOnlySpan<byte> key, List<Watcher> found)
    {
        while (start < end)
        {
            var middle = (start + end) >>> 1;
            var node = tree[middle];
            if (node.GreatestEnd is { } greatest && key.SequenceCompareTo(greatest.Span) >= 0)
                return;
            Find(tree, start, middle, key, found);
            if (key.SequenceCompareTo(node.Range.First.Span) < 0)
                return;
            if (node.Range.Contains(key))
                found.AddRange(node.Watchers);
            start = middle + 1;
        }
    }

    private RangeNode[] BuildTree()
    {
        var tree = _ranges.Select(static entry => new RangeNode(entry.Key, entry.Value)).ToArray();
        Array.Sort(tree, static (left, right) => left.Range.First.Span.SequenceCompareTo(right.Range.First.Span));
        SetGreatestEnds(tree, 0, tree.Length);
        return tree;
    }

    /// <returns>The maximum range end in the subtree, or null if the subtree contains an open-ended range.</returns>
    private static ByteString? SetGreatestEnds(RangeNode[] tree, int start, int end)
    {
        if (start >= end)
            return ByteString.Empty;
        var middle = (start + end) >>> 1;
        var children = Max(SetGreatestEnds(tree, start, middle), SetGreatestEnds(tree, middle + 1, end));
        return tree[middle].GreatestEnd = Max(children, tree[middle].Range.End);
    }

    private static ByteString? Max(ByteString? left, ByteString? right) =>
        left is null || right is null ? null
        : left.Span.SequenceCompareTo(right.Span) >= 0 ? left : right;

    private sealed class RangeNode(WatchedRange range, HashSet<Watcher> watchers)
    {
        public WatchedRange Range => range;

        public HashSet<Watcher> Watchers => watchers;

        /// <summary>The maximum range end in this node's subtree, or null if the subtree contains an open-ended range.</summary>
        public ByteString? GreatestEnd { get; set; }
    }
}
