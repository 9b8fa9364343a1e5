// SPDX-License-Identifier: Apache-2.0

namespace Raft.Serving.Watching;

/// <summary>
/// Watchers that read their events from the history until they have caught up. The <see cref="WatchHub"/> lock protects this class.
/// </summary>
/// <remarks>
/// <para>
/// Watchers that need nearby revisions form a group: the history is read once, and each event is encoded once, for all of them. In each
/// step, the hub reads a limited number of changes for one group.
/// </para>
/// <para>
/// Every second step is part of a sweep, which is a single forward pass over the history. A sweep starts with the group that needs the
/// oldest revision and merges in each group whose next revision it reaches. The sweep ends at the revision that was current when it began.
/// The history is therefore read about once, regardless of the number of watchers and their start revisions, and no watcher waits for more
/// than two sweeps, even if new watchers are added continuously. The remaining steps serve the group that has waited longest, so that
/// watchers of recent revisions do not wait for a sweep over the entire history.
/// </para>
/// </remarks>
/// <param name="synced">Receives the watchers that have caught up.</param>
/// <param name="wake">Called when a group is ready to read the history.</param>
internal sealed class UnsyncedWatchers(WatchLimits limits, SyncedWatchers synced, Action wake)
{
    /// <summary>
    /// The groups waiting to read, sorted by <see cref="UnsyncedGroup.Next"/>. No two groups have the same next revision.
    /// </summary>
    private readonly List<UnsyncedGroup> _waiting = [];

    /// <summary>Watchers that were canceled while their group was reading.</summary>
    private readonly List<Watcher> _canceled = [];

    /// <summary>The group that is currently reading the history outside the lock. Only the catch-up thread modifies this group.</summary>
    private UnsyncedGroup? _reading;

    private long _steps;
    private bool _isSweeping;

    /// <summary>The next revision of the current sweep.</summary>
    private long _sweepNext;

    /// <summary>
    /// The last revision of the current sweep. This bound is fixed when the sweep starts, so that the sweep terminates even under a high
    /// write rate.
    /// </summary>
    private long _sweepEnd;

    /// <summary>Adds a watcher that needs all events starting at <see cref="Watcher.Next"/>.</summary>
    public void Add(Watcher watcher)
    {
        var index = IndexOf(watcher.Next);
        if (index < 0)
        {
            index = ~index;
            if (index > 0 && watcher.Next - _waiting[index - 1].Next < limits.CatchUpChangesMax)
                index--;
            else
                _waiting.Insert(index, new UnsyncedGroup(watcher.Next) { LastStep = _steps });
        }

        _waiting[index].Add(watcher);
        wake();
    }

    /// <summary>Removes a canceled watcher. Has no effect if it is not in a group.</summary>
    public void Remove(Watcher watcher)
    {
        if (watcher.Group is not { } group)
            return;
        if (group == _reading)
        {
            _canceled.Add(watcher);
            return;
        }

        group.Remove(watcher);
        if (group.IsEmpty)
            _waiting.RemoveAt(IndexOf(group.Next));
    }

    /// <summary>Selects the next group to read. Returns null if none is waiting.</summary>
    /// <param name="until">The last revision to read, so that the group does not overtake the next group.</param>
    public UnsyncedGroup? BeginStep(out long until)
    {
        until = long.MaxValue;
        if (_waiting.Count == 0)
            return null;
        _isSweeping = _steps++ % 2 == 0;
        var index = _isSweeping ? NextOfSweep() : LongestWaiting();
        _reading = _waiting[index];
        _reading.LastStep = _steps;
        _waiting.RemoveAt(index);
        if (index < _waiting.Count)
            until = _waiting[index].Next - 1;
        return _reading;
    }

    /// <summary>Cancels each watcher in the current group whose next revision has already been compacted.</summary>
    public void CancelCompacted(long compacted)
    {
        var group = _reading!;
        foreach (var watcher in group.Watchers.Where(watcher => watcher.Next < compacted && !watcher.IsCanceled).ToList())
        {
            group.Remove(watcher);
            watcher.Channel.CancelCompacted(watcher, compacted);
        }

        group.Next = compacted;
    }

    /// <summary>
    /// Postpones three quarters of the current group's watchers to later steps. A single watcher can never receive the revision, so it is
    /// canceled as if the revision were compacted, which makes its client reload the data.
    /// </summary>
    /// <param name="revision">The revision that is too large for the group.</param>
    public void ShrinkGroup(long revision)
    {
        var group = _reading!;
        if (group.Count == 1)
            CancelCompacted(revision + 1);

        foreach (var watcher in group.Watchers.Skip(Math.Max(1, group.Count / 4)).ToList())
        {
            group.Remove(watcher);
            watcher.Channel.CatchUp(watcher);
        }
    }

    /// <summary>Completes a step: sends the events, and decides for each watcher whether it has caught up.</summary>
    /// <param name="reader">Provides the staged events and the watchers whose channels became full.</param>
    /// <param name="last">The last revision for which the group has received all events.</param>
    /// <param name="isCurrent">Whether the group has reached the current revision of the view.</param>
    public void EndStep(HistoryReader reader, long last, bool isCurrent)
    {
        var group = _reading!;
        foreach (var channel in reader.Receivers)
        {
            channel.RecordReported(last);
            channel.Flush(channel.HistoricalEvents);
        }

        foreach (var watcher in reader.Overflowed.Concat(_canceled))
            group.Remove(watcher);
        group.Next = Math.Max(group.Next, last + 1);
        if (_isSweeping)
            _sweepNext = group.Next;
        if (isCurrent)
            SyncWatchers(group, last);
        StopReading();
        if (!group.IsEmpty)
            AddWaiting(group);
        foreach (var watcher in reader.Overflowed)
            watcher.Channel.CatchUp(watcher);
    }

    /// <summary>Aborts a step after an error. Closes the group's channels, because their watchers cannot receive all events.</summary>
    public void FailStep(Exception error)
    {
        var group = _reading!;
        foreach (var watcher in group.Watchers.ToList())
        {
            group.Remove(watcher);
            if (!watcher.IsCanceled)
                watcher.Channel.Fail(error);
        }

        StopReading();
    }

    private int NextOfSweep()
    {
        var index = IndexOf(_sweepNext);
        if (index < 0)
            index = ~index;
        if (index < _waiting.Count && _waiting[index].Next <= _sweepEnd)
            return index;
        _sweepEnd = synced.Revision;
        return 0;
    }

    private int LongestWaiting()
    {
        var longest = 0;
        for (var i = 1; i < _waiting.Count; i++)
        {
            if (_waiting[i].LastStep < _waiting[longest].LastStep)
                longest = i;
        }

        return longest;
    }

    private void SyncWatchers(UnsyncedGroup group, long received)
    {
        foreach (var watcher in group.Watchers.ToList())
        {
            watcher.Next = Math.Max(watcher.Next, group.Next);
            if (!synced.TryAdd(watcher, received))
                continue;
            group.Remove(watcher);
            watcher.Channel.OnSynced();
        }
    }

    private void AddWaiting(UnsyncedGroup group)
    {
        var index = IndexOf(group.Next);
        if (index < 0)
            _waiting.Insert(~index, group);
        else
            _waiting[index] = UnsyncedGroup.Merge(_waiting[index], group);
    }

    private void StopReading()
    {
        _reading = null;
        _canceled.Clear();
    }

    /// <summary>
    /// Returns the index of the group with this next revision, or the bitwise complement of the index at which to insert it.
    /// </summary>
    private int IndexOf(long revision)
    {
        var (low, high) = (0, _waiting.Count);
        while (low < high)
        {
            var middle = (low + high) >>> 1;
            if (_waiting[middle].Next == revision)
                return middle;
            if (_waiting[middle].Next < revision)
                low = middle + 1;
            else
                high = middle;
        }

        return ~low;
    }
}
