// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Consensus;
using Raft.InMemory;
using Raft.KeyValue;
using Raft.KeyValue.Leases;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Simulation.Checks;

/// <summary>
/// A state machine that never crashes. It applies each entry as soon as any member has applied it, and provides the complete history of
/// keys and leases against which lists and watch events are checked.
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

    /// <summary>Returns the pairs of a range at a revision, in key order. Replays the events, so it shares no code with reads.</summary>
    public List<Protocol.Etcd.KeyValue> ReadAt(long revision, ByteString first, ByteString end)
    {
        var latest = new SortedDictionary<string, StoreEvent>(StringComparer.Ordinal);
        foreach (var change in _events.Take(FindRevision(revision + 1)))
        {
            if (change.Key.SequenceCompareTo(first.Span) >= 0 && (end is [0] || change.Key.SequenceCompareTo(end.Span) < 0))
                latest[Convert.ToHexString(change.Key)] = change;
        }

        var puts = latest.Values.Where(static change => change.Type == Event.Types.EventType.Put);
        return [.. puts.Select(static change => change.ToMessage(withPrevious: false).Kv)];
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
