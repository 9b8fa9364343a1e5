// SPDX-License-Identifier: Apache-2.0

namespace Raft.Serving.Watching;

/// <summary>
/// Unsynced watchers that read the history together. A watcher ignores any revisions before the first one that it needs (see
/// <see cref="Watcher.Next"/>).
/// </summary>
/// <param name="next">The first revision that the group needs.</param>
internal sealed class UnsyncedGroup(long next)
{
    private readonly WatchIndex _index = new();

    /// <summary>The first revision that the group needs.</summary>
    public long Next { get; set; } = next;

    /// <summary>The number of the catch-up step in which this group last read the history.</summary>
    public long LastStep { get; set; }

    public int Count => _index.Count;

    public bool IsEmpty => _index.Count == 0;

    public IEnumerable<Watcher> Watchers => _index.All;

    public void Add(Watcher watcher)
    {
        watcher.Group = this;
        watcher.HasOverflowed = false;
        _index.Add(watcher);
    }

    public void Remove(Watcher watcher)
    {
        watcher.Group = null;
        watcher.Next = Math.Max(watcher.Next, Next);
        _index.Remove(watcher);
    }

    /// <summary>Merges two groups that need the same revision by moving the watchers from the smaller group to the larger one.</summary>
    public static UnsyncedGroup Merge(UnsyncedGroup left, UnsyncedGroup right)
    {
        var (larger, smaller) = left._index.Count >= right._index.Count ? (left, right) : (right, left);
        foreach (var watcher in smaller.Watchers)
            larger.Add(watcher);
        larger.LastStep = Math.Min(left.LastStep, right.LastStep);
        return larger;
    }

    /// <inheritdoc cref="WatchIndex.Find(ReadOnlySpan{byte}, long, bool, List{Watcher})"/>
    public void Find(ReadOnlySpan<byte> key, long revision, bool isDelete, List<Watcher> found) =>
        _index.Find(key, revision, isDelete, found);
}
