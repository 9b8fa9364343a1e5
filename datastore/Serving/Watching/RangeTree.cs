// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;

namespace Raft.Serving.Watching;

/// <summary>
/// An interval tree of the watched ranges: an AVL tree ordered by range, in which each node also has the greatest range end in its subtree.
/// Adding or removing a range takes logarithmic time.
/// </summary>
internal sealed class RangeTree
{
    private Node? _root;

    public int Height => HeightOf(_root);

    /// <summary>Adds a range that the tree does not have. The caller may change the set later.</summary>
    public void Add(WatchedRange range, HashSet<Watcher> watchers) => _root = Add(_root, new(range, watchers));

    /// <summary>Removes a range that the tree has.</summary>
    public void Remove(WatchedRange range) => _root = Remove(_root!, range);

    /// <summary>Appends the watchers of all ranges that contain a key.</summary>
    public void Find(ReadOnlySpan<byte> key, List<Watcher> found) => Find(_root, key, found);

    private static void Find(Node? node, ReadOnlySpan<byte> key, List<Watcher> found)
    {
        for (; node is not null && (node.GreatestEnd is not { } end || key.SequenceCompareTo(end.Span) < 0); node = node.Right)
        {
            Find(node.Left, key, found);
            if (key.SequenceCompareTo(node.Range.First.Span) < 0)
                return;
            if (node.Range.Contains(key))
                found.AddRange(node.Watchers);
        }
    }

    private static Node Add(Node? node, Node added)
    {
        if (node is null)
            return added;
        if (Compare(added.Range, node.Range) < 0)
            node.Left = Add(node.Left, added);
        else
            node.Right = Add(node.Right, added);
        return Balance(node);
    }

    private static Node? Remove(Node node, WatchedRange range)
    {
        switch (Compare(range, node.Range))
        {
            case < 0:
                node.Left = Remove(node.Left!, range);
                return Balance(node);
            case > 0:
                node.Right = Remove(node.Right!, range);
                return Balance(node);
            case 0 when node.Right is { } right:
                var next = right;
                while (next.Left is not null)
                    next = next.Left;
                next.Right = Remove(right, next.Range);
                next.Left = node.Left;
                return Balance(next);
            default:
                return node.Left;
        }
    }

    private static Node Balance(Node node)
    {
        switch (Skew(node))
        {
            case < -1:
                node.Left = Skew(node.Left!) > 0 ? RotateLeft(node.Left!) : node.Left;
                return RotateRight(node);
            case > 1:
                node.Right = Skew(node.Right!) < 0 ? RotateRight(node.Right!) : node.Right;
                return RotateLeft(node);
            default:
                return Update(node);
        }
    }

    private static Node RotateLeft(Node node)
    {
        var top = node.Right!;
        node.Right = top.Left;
        top.Left = Update(node);
        return Update(top);
    }

    private static Node RotateRight(Node node)
    {
        var top = node.Left!;
        node.Left = top.Right;
        top.Right = Update(node);
        return Update(top);
    }

    private static Node Update(Node node)
    {
        node.Height = 1 + Math.Max(HeightOf(node.Left), HeightOf(node.Right));
        node.GreatestEnd = Max(Max(node.Range.End, node.Left), node.Right);
        return node;

        static ByteString? Max(ByteString? end, Node? child) =>
            child is not null && CompareEnds(child.GreatestEnd, end) > 0 ? child.GreatestEnd : end;
    }

    private static int HeightOf(Node? node) => node?.Height ?? 0;

    private static int Skew(Node node) => HeightOf(node.Right) - HeightOf(node.Left);

    private static int Compare(WatchedRange left, WatchedRange right) =>
        left.First.Span.SequenceCompareTo(right.First.Span) is not 0 and var order ? order : CompareEnds(left.End, right.End);

    /// <summary>Null, which is the end of an open-ended range, is the greatest.</summary>
    private static int CompareEnds(ByteString? left, ByteString? right) =>
        left is null || right is null ? (left is null).CompareTo(right is null) : left.Span.SequenceCompareTo(right.Span);

    private sealed class Node(WatchedRange range, HashSet<Watcher> watchers)
    {
        public WatchedRange Range { get; } = range;

        public HashSet<Watcher> Watchers => watchers;

        public Node? Left { get; set; }

        public Node? Right { get; set; }

        public int Height { get; set; } = 1;

        public ByteString? GreatestEnd { get; set; } = range.End;
    }
}
