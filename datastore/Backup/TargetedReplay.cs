// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.KeyValue;
using Raft.Node;
using Raft.Protocol.V1;
using Point = Raft.Protocol.V1.ReplayTarget.PointOneofCase;

namespace Raft.Backup;

/// <summary>Validates archived log entries and applies them until the state machine has reached a target.</summary>
internal sealed class TargetedReplay
{
    private readonly OfflineStateMachine _machine;

    /// <summary>The highest revision, index or time that the restored state may have.</summary>
    private readonly Int128 _limit;

    private bool _isNextPastTarget;

    /// <exception cref="SnapshotException">The state is already past the target.</exception>
    public TargetedReplay(OfflineStateMachine machine, ReplayTarget target)
    {
        (_machine, Target) = (machine, target);
        _limit = TargetValue - (target.Exclusive ? 1 : 0);
        using var view = machine.OpenView();
        if (target.PointCase != Point.None && Select(view.Revision, machine.Applied.Index.Value, view.ClockUnixMs) > _limit)
            throw Unreachable("the snapshot is", "Restore an older backup, or choose a later target.");
    }

    public ReplayTarget Target { get; }

    /// <remarks>
    /// If the target revision is exclusive, the replay still applies preceding entries that do not create a revision, such as lease grants.
    /// </remarks>
    public bool IsReached => _isNextPastTarget || Target.PointCase switch
    {
        Point.LogIndex => _machine.Applied.Index.Value == _limit,
        Point.Revision => !Target.Exclusive && _machine.Revision == _limit,
        _ => false,
    };

    private Int128 TargetValue => Select(Target.Revision, Target.LogIndex, Target.TimeUnixMs);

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

        _isNextPastTarget = Target.PointCase switch
        {
            Point.Revision => _machine.PreviewRevision(entry) > _limit,
            Point.TimeUnixMs => OfflineStateMachine.GetTimeUnixMs(entry) > _limit,
            _ => false,
        };
        if (_isNextPastTarget)
            return;
        if (onChange is not null && _machine.PreviewChanges(entry) is ({ } command, var changes))
        {
            foreach (var change in changes)
                onChange(command, change);
        }

        _machine.Apply(entry);
    }

    public void EnsureReached()
    {
        if (!IsReached && Target.PointCase is Point.LogIndex or Point.Revision)
            throw Unreachable("the log ends", "Choose an earlier target.");
    }

    private Int128 Select(long revision, ulong logIndex, long timeUnixMs) => Target.PointCase switch
    {
        Point.Revision => revision,
        Point.LogIndex => logIndex,
        _ => timeUnixMs,
    };

    private SnapshotException Unreachable(string subject, string advice)
    {
        using var view = _machine.OpenView();
        var unit = Target.PointCase switch { Point.Revision => "revision", Point.LogIndex => "log index", _ => "time" };
        return new(
            SnapshotProblem.TargetUnreachable,
            $"Cannot restore the state {(Target.Exclusive ? "before" : "at")} {unit} {TargetValue}: {subject} at revision {view.Revision}, "
            + $"log index {_machine.Applied.Index.Value} and time {view.ClockUnixMs} (Unix milliseconds). {advice}");
    }
}
