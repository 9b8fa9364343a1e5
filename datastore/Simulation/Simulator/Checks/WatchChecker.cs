// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.KeyValue;
using Raft.Protocol.Etcd;
using Raft.Serving.Watching;
using Raft.World.Checks;

namespace Raft.Simulation.Checks;

/// <summary>
/// Checks the events that a watcher receives against the history, even if the watcher resumes on another member or stream.
/// </summary>
/// <param name="name">The watcher's name, used in failure messages.</param>
/// <param name="history">The events that the watcher must receive.</param>
/// <param name="request">The watched keys and options.</param>
internal sealed class WatchChecker(string name, ReferenceStore history, WatchCreateRequest request)
{
    /// <summary>The position in the history at which to look for the watcher's next event.</summary>
    private int _position;

    /// <summary>The revision from which the watcher resumes, or 0 if it starts at the revision of the next response.</summary>
    public long Next { get; private set; }

    /// <summary>The member to which the watcher is connected.</summary>
    public MemberId? Member { get; set; }

    /// <summary>Whether the watcher has received all events.</summary>
    public bool HasAll => Next > 0 && FindNextEvent() is null;

    public long DeliveredEvents { get; private set; }

    /// <summary>Creates the request that resumes the watch.</summary>
    public WatchCreateRequest ToRequest()
    {
        var resumed = request.Clone();
        resumed.StartRevision = Next;
        return resumed;
    }

    /// <summary>Resumes from the given revision, which the watcher may already have seen.</summary>
    public void GoTo(long revision) => (Next, _position) = (revision, history.FindRevision(revision));

    public void OnCreated(WatchMessage response)
    {
        Verify(
            response.Revision <= history.Revision,
            $"{name} is created at revision {response.Revision}, but the latest revision is {history.Revision}");
        if (Next == 0)
            GoTo(response.Revision + 1);
    }

    /// <summary>
    /// Called when the watch is canceled because its next revision has been compacted. The watcher resumes after the compacted revisions.
    /// </summary>
    public void OnCompacted(WatchMessage response)
    {
        Verify(
            Next < response.CompactRevision && response.CompactRevision <= history.CompactedRevision,
            $"{name}, which continues from revision {Next}, is cancelled because of a compaction at {response.CompactRevision}, "
                + $"but the store is compacted at {history.CompactedRevision}");
        GoTo(response.CompactRevision);
    }

    /// <summary>Called for a message with events, or for a progress notification without events.</summary>
    public void OnEvents(WatchMessage response)
    {
        var events = response.Events.SelectMany(static field => field.ToArray()).ToArray();
        foreach (var received in WatchResponse.Parser.ParseFrom(events).Events)
            OnEvent(received);
        OnProgress(response.Revision);
    }

    /// <summary>Called with the revision up to which the watcher has received all events.</summary>
    public void OnProgress(long revision)
    {
        Verify(revision <= history.Revision, $"{name} is notified of revision {revision}, but the latest revision is {history.Revision}");
        Verify(
            FindNextEvent() is not { } missing || missing.Revision > revision,
            $"{name} is notified that it has all events up to revision {revision}, but it has not received "
            + $"{Describe(FindNextEvent()?.ToMessage(withPrevious: false))}");
        Verify(revision + 1 >= Next, $"{name} is notified of revision {revision}, although it had all events up to {Next - 1}");
        Next = revision + 1;
    }

    private void OnEvent(Event received)
    {
        var expected = FindNextEvent()?.ToMessage(withPrevious: true);
        Verify(
            expected is not null && received.Type == expected.Type && received.Kv.Equals(expected.Kv),
            $"{name} receives {Describe(received)}, but the next event is {Describe(expected)}");
        var mayOmitPrevious = !request.PrevKv || expected!.PrevKv is null || expected.Kv.ModRevision <= history.CompactedRevision;
        Verify(
            received.PrevKv is null ? mayOmitPrevious : request.PrevKv && received.PrevKv.Equals(expected!.PrevKv),
            $"{name} receives {Describe(received)} with prev_kv {received.PrevKv}, but expected {expected!.PrevKv}");
        _position++;
        DeliveredEvents++;
    }

    private StoreEvent? FindNextEvent()
    {
        for (; _position < history.Events.Count; _position++)
        {
            var change = history.Events[_position];
            if (change.Revision >= Next && IsWatched(change.Key) && !request.Filters.Contains(GetFilter(change.Type)))
                return change;
        }

        return null;
    }

    private bool IsWatched(ReadOnlySpan<byte> key) => request.RangeEnd.IsEmpty
        ? key.SequenceEqual(request.Key.Span)
        : key.SequenceCompareTo(request.Key.Span) >= 0 && (request.RangeEnd is [0] || key.SequenceCompareTo(request.RangeEnd.Span) < 0);

    private void Verify(bool condition, string observation) => SafetyChecker.Verify(condition, SafetyRule.Watch, observation, Member);

    private static WatchCreateRequest.Types.FilterType GetFilter(Event.Types.EventType type) =>
        type == Event.Types.EventType.Put ? WatchCreateRequest.Types.FilterType.Noput : WatchCreateRequest.Types.FilterType.Nodelete;

    private static string Describe(Event? change) =>
        change is null
            ? "no event"
            : $"{change.Type} {change.Kv.Key.ToStringUtf8()}={change.Kv.Value.ToStringUtf8()} of revision {change.Kv.ModRevision}";
}
