// SPDX-License-Identifier: Apache-2.0

using System.Runtime.InteropServices;
using Raft.KeyValue;
using Raft.KeyValue.History;
using Raft.KeyValue.Layout;

namespace Raft.Serving.Watching;

/// <summary>
/// Reads a chunk of the history for a group of unsynced watchers and stages the events. It first collects the changes that at least one
/// watcher needs, then finds their versions, and finally creates the events. A chunk always consists of complete revisions.
/// </summary>
/// <remarks>Not thread-safe. The lists are reused across calls to avoid allocations.</remarks>
internal sealed class HistoryReader(WatchLimits limits)
{
    /// <summary>The approximate memory overhead per collected change, in bytes.</summary>
    private const int ChangeBytes = 32;

    private readonly List<HistoryChange> _changes = [];

    /// <summary>For each change, the index range of its watchers in <see cref="_watchers"/>.</summary>
    private readonly List<Range> _watcherRanges = [];

    private readonly List<Watcher> _watchers = [];
    private readonly HistoryVersions _versions = new();
    private readonly List<ChannelWatchers> _receivers = [];
    private readonly List<Watcher> _overflowed = [];

    /// <summary>The channels with staged events.</summary>
    public IReadOnlyList<ChannelWatchers> Receivers => _receivers;

    /// <summary>
    /// The watchers whose channels became full. <see cref="Watcher.Next"/> is the first revision that they did not receive.
    /// </summary>
    public IReadOnlyList<Watcher> Overflowed => _overflowed;

    /// <param name="until">The last revision to read.</param>
    /// <param name="bytesMax">The approximate maximum size of the staged events, in bytes.</param>
    /// <param name="last">The last revision for which all watchers in the group, except those that overflowed, have all events.</param>
    /// <returns>False if the revision after <paramref name="last"/> is too large for the group. Nothing has been staged then.</returns>
    public bool TryRead(UnsyncedGroup group, StoreView view, long until, long bytesMax, out long last)
    {
        _receivers.Clear();
        _overflowed.Clear();
        try
        {
            using var scan = new ChangeScan(view.Reader);
            last = group.Next - 1;
            if (group.IsEmpty)
                return true;
            if (Collect(group, scan, view, until, bytesMax) is not { } collected)
            {
                last = scan.Position.Main - 1;
                return false;
            }
            _versions.Find(CollectionsMarshal.AsSpan(_changes), scan, view.Reader);
            last = Stage(view, collected, bytesMax);
            return true;
        }
        finally
        {
            _changes.Clear();
            _watcherRanges.Clear();
            _watchers.Clear();
        }
    }

    private long? Collect(UnsyncedGroup group, ChangeScan scan, StoreView view, long until, long bytesMax)
    {
        var (changes, readBytes, collectedBytes, previousBytes, revision) = (0, 0L, 0L, 0L, long.MinValue);
        for (scan.Seek(group.Next); scan.HasCurrent; scan.MoveNext(), changes++)
        {
            var position = scan.Position;
            if (position.Main != revision)
            {
                if (position.Main > until)
                    return until;
                if (changes >= limits.CatchUpChangesMax || readBytes > limits.ChannelBytesMax || collectedBytes > bytesMax)
                    return position.Main - 1;
                (revision, previousBytes) = (position.Main, 0);
            }

            var record = scan.Record;
            readBytes += record.Length;
            var first = _watchers.Count;
            var change = new StoredChange(record);
            group.Find(change.Key, revision, change.IsDelete, _watchers);
            if (_watchers.Count == first)
                continue;
            if (revision > view.CompactedRevision && _watchers.FindIndex(first, static watcher => watcher.WithPrevious) >= 0)
                previousBytes += StoredVersion.CompleteLengthOf(change.Replaced) - change.Replaced.Length;
            if ((_watchers.Count > limits.MatchesMax && group.Count > 1) || previousBytes > limits.PreviousBytesMax)
                return null;
            _changes.Add(new HistoryChange(position, record.ToArray()));
            _watcherRanges.Add(first.._watchers.Count);
            collectedBytes += (long)(record.Length + ChangeBytes) * (_watchers.Count - first);
        }

        return Math.Min(until, view.Revision);
    }

    private long Stage(StoreView view, long last, long bytesMax)
    {
        var (bytes, revision) = (0L, long.MinValue);
        for (var i = 0; i < _changes.Count; i++)
        {
            var change = _changes[i];
            if (change.Position.Main != revision && bytes > bytesMax)
                return revision;
            revision = change.Position.Main;
            EncodedEvent? encoded = null;
            foreach (var watcher in CollectionsMarshal.AsSpan(_watchers)[_watcherRanges[i]])
            {
                if (!watcher.HasOverflowed && !watcher.IsCanceled)
                    bytes += Stage(watcher, encoded ??= new(change.ToEvent(view.Reader, view.CompactedRevision), view));
            }
        }

        return last;
    }

    /// <returns>The approximate memory used by the staged event, in bytes.</returns>
    private int Stage(Watcher watcher, EncodedEvent change)
    {
        var staged = watcher.Channel.HistoricalEvents;
        var isFirst = staged.IsEmpty;
        if (staged.TryAdd(watcher, change))
        {
            if (isFirst)
                _receivers.Add(watcher.Channel);
            return change.GetField(watcher.WithPrevious).Length + ChangeBytes;
        }

        (watcher.HasOverflowed, watcher.Next) = (true, change.Revision);
        _overflowed.Add(watcher);
        return 0;
    }
}
