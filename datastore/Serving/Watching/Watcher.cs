// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.Etcd;

namespace Raft.Serving.Watching;

/// <summary>
/// A single watcher on a channel. The <see cref="WatchHub"/> lock protects its mutable state, except where a comment names another owner.
/// </summary>
internal sealed class Watcher(long id, WatchedRange range, WatchCreateRequest request, ChannelWatchers channel)
{
    private readonly bool _excludesPuts = request.Filters.Contains(WatchCreateRequest.Types.FilterType.Noput);
    private readonly bool _excludesDeletes = request.Filters.Contains(WatchCreateRequest.Types.FilterType.Nodelete);
    private readonly bool _mayFragment = request.Fragment;
    private readonly long _start = request.StartRevision;

    public long Id => id;

    public WatchedRange Range => range;

    public ChannelWatchers Channel => channel;

    /// <summary>Whether events contain the previous key-value pair.</summary>
    public bool WithPrevious { get; } = request.PrevKv;

    /// <summary>Whether the client requested periodic progress notifications.</summary>
    public bool NotifiesProgress { get; } = request.ProgressNotify;

    /// <summary>
    /// The first revision that the watcher still needs. A watcher in an unsynced group has also received all events before
    /// <see cref="UnsyncedGroup.Next"/>.
    /// </summary>
    public long Next { get; set; }

    /// <summary>Whether the watcher receives events as they are committed. Otherwise, it reads them from the history.</summary>
    public bool IsSynced { get; set; }

    /// <summary>The group that this watcher belongs to while it is unsynced. Null while the watcher's channel is paused.</summary>
    public UnsyncedGroup? Group { get; set; }

    public bool IsCanceled { get; set; }

    /// <summary>
    /// Whether the channel became full while the history was being read. If so, the watcher must not receive further events in the same
    /// step. Owned by <see cref="HistoryReader"/>.
    /// </summary>
    public bool HasOverflowed { get; set; }

    /// <summary>Whether the watcher received events since the last periodic progress notification.</summary>
    public bool HasRecentEvents { get; set; }

    /// <summary>The last queued message that contains events for this watcher. Owned by <see cref="SendQueue"/>.</summary>
    public WatchMessage? LastQueued { get; set; }

    /// <summary>Events that are not in the queue yet. Owned by <see cref="StagedEvents"/>.</summary>
    public WatchMessage? Staged { get; set; }

    /// <summary>Whether the watcher needs the given change, which must be within its range.</summary>
    public bool Accepts(long revision, bool isDelete) => Next <= revision && !(isDelete ? _excludesDeletes : _excludesPuts);

    /// <summary>
    /// Whether a progress notification may report the given revision. A client resumes after the reported revision, which must not take it
    /// back before its start revision.
    /// </summary>
    public bool AcceptsProgress(long revision) => revision + 1 >= _start;

    /// <summary>Stages an event. Returns its size in bytes.</summary>
    public int Stage(EncodedEvent change)
    {
        Staged ??= new WatchMessage { WatchId = id, Watcher = this, MayFragment = _mayFragment };
        var field = change.GetField(WithPrevious);
        Staged.Add(field, change.Revision);
        return field.Length;
    }
}
