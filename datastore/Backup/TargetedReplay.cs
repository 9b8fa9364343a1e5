// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.KeyValue;
using Raft.Node;
using Raft.Protocol.V1;
using Point = Raft.Protocol.V1.ReplayTarget.PointOneofCase;

namespace Raft.Backup;

/// <summary>Validates archived log entries and applies them until the state machine has reached a revision or an index.</summary>
internal sealed class TargetedReplay
{
    private readonly OfflineStateMachine _machine;

    /// <summary>The highest revision or index that the restored state may have.</summary>
    private readonly Int128 _limit;

    private bool _isNextPastTarget;

    /// <exception cref="SnapshotException">The state is already past the target.</exception>
    public TargetedReplay(OfflineStateMachine machine, ReplayTarget target)
    {
        (_machine, Target) = (machine, target);
        _limit = TargetValue - (target.Exclusive ? 1 : 0);
        if (target.PointCase != Point.None && Select(machine.Revision, machine.Applied.Index.Value) > _limit)
            throw PastTarget(machine, target);
        Note();
    }

    public ReplayTarget Target { get; }

    /// <summary>The revisions at those of the target's noted indexes that the replay has passed.</summary>
    public Dictionary<ulong, long> NotedRevisions { get; } = [];

    /// <remarks>
    /// If the target revision is exclusive, the replay still applies preceding entries that do not create a revision, such as lease grants.
    /// </remarks>
    public bool IsReached => _isNextPastTarget || Target.PointCase switch
    {
        Point.LogIndex => _machine.Applied.Index.Value == _limit,
        Point.Revision => !Target.Exclusive && _machine.Revision == _limit,
        _ => false,
    };

    private Int128 TargetValue => Select(Target.Revision, Target.LogIndex);

    public static SnapshotException PastTarget(OfflineStateMachine machine, ReplayTarget target) =>
        Unreachable(machine, target, "the snapshot is", "Restore an older backup, or choose a later target.");

    /// <param name="onChange">Receives each change to a key, with the command that makes it.</param>
    public void Apply(RaftEntry archived, Action<Command, StoreEvent>? onChange)
    {
        var (id, applied) = (new EntryId(new Term(archived.Term), new LogIndex(archived.Index)), _machine.Applied);
        if (IsReached || id.Index < applied.Index || id == applied)
            return;
        if (id.Index != applied.Index.Next || id.Term < applied.Term)
            throw new SnapshotException($"The log is incomplete or belongs to another cluster: entry {id} cannot follow entry {applied}.");

        var entry = new LogEntry(id, (EntryKind)byte.CreateSaturating(archived.Kind), archived.Data.Memory);
        if (!OfflineStateMachine.IsSupported(entry))
            throw RestoreErrors.VersionTooNew($"Log entry {archived.Index}");

        _isNextPastTarget = Target.PointCase == Point.Revision && _machine.PreviewRevision(entry) > _limit;
        if (_isNextPastTarget)
        {
            entry = OfflineStateMachine.CutAfter(entry, (long)_limit);
            if (_machine.Revision == _limit || _machine.PreviewRevision(entry) > _limit)
                return;
        }
        if (onChange is not null && _machine.PreviewChanges(entry) is ({ } command, var changes))
        {
            foreach (var change in changes)
                onChange(command, change);
        }

        _machine.Apply(entry);
        Note();
    }

    public void EnsureReached()
    {
        if (!IsReached && Target.PointCase is Point.LogIndex or Point.Revision)
            throw Unreachable(_machine, Target, "the log ends", "Choose an earlier target.");
    }

    private static SnapshotException Unreachable(OfflineStateMachine machine, ReplayTarget target, string subject, string advice)
    {
        using var view = machine.OpenView();
        var point = target.PointCase switch
        {
            Point.Revision => $"revision {target.Revision}",
            Point.LogIndex => $"log index {target.LogIndex}",
            _ => $"time {target.TimeUnixMs}",
        };
        return new(
            SnapshotProblem.TargetUnreachable,
            $"Cannot restore the state {(target.Exclusive ? "before" : "at")} {point}: {subject} at revision {view.Revision}, "
            + $"log index {machine.Applied.Index.Value} and time {view.ClockUnixMs} (Unix milliseconds). {advice}");
    }

    private Int128 Select(long revision, ulong logIndex) => Target.PointCase == Point.Revision ? revision : logIndex;

    private void Note()
    {
        if (Target.NotedIndexes.Contains(_machine.Applied.Index.Value))
            NotedRevisions[_machine.Applied.Index.Value] = _machine.Revision;
    }
}
