// SPDX-License-Identifier: Apache-2.0

namespace Raft.Consensus.State;

/// <summary>
/// Tracks how much of the log and hard state is durable while writes are in flight, and holds back the messages that depend on those
/// writes. Writes complete in the order in which they were started.
/// </summary>
internal sealed class PendingWrites(LogIndex last, HardState state)
{
    private readonly Queue<Write> _inFlight = new();
    private readonly Queue<(ulong Sequence, Message Message)> _heldMessages = new();
    private readonly List<Message> _newMessages = [];

    /// <summary>The sequence number of the latest write.</summary>
    public ulong Started { get; private set; }

    /// <summary>The sequence number of the latest write that is durable.</summary>
    public ulong Completed { get; private set; }

    /// <summary>All entries of the current log up to this index are durable.</summary>
    public LogIndex DurableIndex { get; private set; } = last;

    /// <summary>The hard state in the latest write that is durable.</summary>
    public HardState DurableState { get; private set; } = state;

    /// <summary>The lowest commit index that this member can have after a restart.</summary>
    public LogIndex DurableCommit => DurableState.Commit;

    /// <summary>Index of the last entry that has been submitted for writing and is still in the log.</summary>
    public LogIndex SubmittedIndex { get; private set; } = last;

    /// <summary>The hard state in the latest write.</summary>
    public HardState SubmittedState { get; private set; } = state;

    /// <summary>Whether any messages are waiting to be assigned to a write; see <see cref="AssignHeldMessages"/>.</summary>
    public bool HasNewMessages => _newMessages.Count > 0;

    /// <summary>Starts a write of the log up to an index.</summary>
    /// <returns>The sequence number of the write.</returns>
    public ulong Start(LogIndex upTo, HardState hardState)
    {
        SubmittedIndex = upTo;
        SubmittedState = hardState;
        _inFlight.Enqueue(new Write { Sequence = ++Started, UpTo = upTo, State = hardState });
        return Started;
    }

    /// <summary>Records that all writes up to a sequence number are durable.</summary>
    public void Complete(ulong sequence)
    {
        Invariant.Holds(sequence <= Started, $"write {sequence} must not complete before it has started: the latest write is {Started}");
        while (_inFlight.TryPeek(out var write) && write.Sequence <= sequence)
        {
            DurableIndex = LogIndex.Max(DurableIndex, write.UpTo);
            DurableState = write.State;
            Completed = write.Sequence;
            _inFlight.Dequeue();
        }
    }

    /// <summary>Holds a message back until all preceding changes are durable, including changes that have not been submitted yet.</summary>
    public void Hold(Message message) => _newMessages.Add(message);

    /// <summary>
    /// Assigns newly held messages to the latest write. Call this only after all previous changes have been submitted for writing.
    /// </summary>
    public void AssignHeldMessages()
    {
        foreach (var message in _newMessages)
            _heldMessages.Enqueue((Started, message));
        _newMessages.Clear();
    }

    /// <summary>Dequeues the oldest held message if the write that it depends on is durable.</summary>
    public bool TryRelease(out Message message)
    {
        if (_heldMessages.TryPeek(out var held) && held.Sequence <= Completed)
        {
            message = _heldMessages.Dequeue().Message;
            return true;
        }

        message = null!;
        return false;
    }

    /// <summary>
    /// Accounts for a log truncation. In-flight writes still contain the removed entries, so their completion must not mark new entries at
    /// the same indexes as durable.
    /// </summary>
    public void Truncate(LogIndex from)
    {
        var last = from.Previous;
        LimitWrites(last);
        DurableIndex = LogIndex.Min(DurableIndex, last);
        SubmittedIndex = LogIndex.Min(SubmittedIndex, last);
    }

    /// <summary>
    /// Accounts for a snapshot that has replaced the log. The snapshot becomes durable with the next write, and the acknowledgement is held
    /// until then.
    /// </summary>
    public void Reset(LogIndex snapshot)
    {
        LimitWrites(snapshot);
        DurableIndex = snapshot;
        SubmittedIndex = snapshot;
    }

    private void LimitWrites(LogIndex last)
    {
        foreach (var write in _inFlight)
            write.UpTo = LogIndex.Min(write.UpTo, last);
    }

    private sealed class Write
    {
        public required ulong Sequence { get; init; }

        public required HardState State { get; init; }

        /// <summary>The last index that this write makes durable. A log truncation can lower it.</summary>
        public required LogIndex UpTo { get; set; }
    }
}
