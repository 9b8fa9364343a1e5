// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.InMemory;
using Raft.KeyValue;
using Raft.KeyValue.Leases;
using Raft.Protocol.V1;

namespace Raft.Simulation.Checks;

/// <summary>
/// A state machine that never crashes. It applies each entry as soon as any member has applied it, and provides the complete history of
/// keys and leases against which watch events are checked.
/// </summary>
/// <param name="leaseEnded">Called with the ID of each lease that expires or is revoked.</param>
internal sealed class ReferenceStore(Action<long> leaseEnded)
{
    /// <summary>The first byte of all keys whose history is checked for linearizability.</summary>
    private const byte CheckedPrefix = (byte)'k';

    private readonly KeyValueStore _store = new(new InMemoryOrderedStore());
    private readonly List<StoreEvent> _events = [];
    private readonly List<long> _otherRevisions = [];
    private readonly HashSet<long> _leases = [];

    /// <summary>All key changes, in revision order.</summary>
    public IReadOnlyList<StoreEvent> Events => _events;

    public long Revision => _store.Revision;

    public long CompactedRevision => _store.CompactedRevision;

    /// <summary>The IDs of the existing leases.</summary>
    public IReadOnlyCollection<long> Leases => _leases;

    /// <summary>Applies the next entry of the log.</summary>
    public void Apply(LogEntry entry)
    {
        if (entry.Kind != EntryKind.Command || entry.Data.IsEmpty)
            return;
        var command = Command.Parser.ParseFrom(entry.Data.Span);
        if (!StoreTransaction.IsSupported(command))
            return;
        var transaction = _store.Begin();
        transaction.Apply(command);
        _store.Commit(transaction);
        _events.AddRange(transaction.Events);
        if (transaction.Events.Count > 0 && transaction.Events[0].Key[0] != CheckedPrefix)
            _otherRevisions.Add(_store.Revision);
        foreach (var change in transaction.LeaseChanges)
            Apply(change);
    }

    /// <summary>
    /// Renumbers a revision so that only changes to the checked keys count. Renumbering preserves the order of those changes and lets the
    /// linearizability checkers account for every revision.
    /// </summary>
    public long WithoutOtherKeys(long revision)
    {
        var position = _otherRevisions.BinarySearch(revision);
        return revision - (position >= 0 ? position + 1 : ~position);
    }

    /// <summary>Returns the index in <see cref="Events"/> of the first event at or after the given revision.</summary>
    public int FindRevision(long revision)
    {
        var (from, until) = (0, _events.Count);
        while (from < until)
        {
            var middle = (from + until) / 2;
            if (_events[middle].Revision < revision)
                from = middle + 1;
            else
                until = middle;
        }

        return from;
    }

    private void Apply(LeaseChange change)
    {
        if (change.Lease is not null)
        {
            _leases.Add(change.Id);
        }
        else
        {
            _leases.Remove(change.Id);
            leaseEnded(change.Id);
        }
    }
}
