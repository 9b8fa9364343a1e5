// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Layout;
using Raft.AgentApi;
using Raft.Protocol.V1;

namespace Raft.Agent.Restoring;

/// <summary>One way to reach the target of a restore: a full backup and the log that follows it.</summary>
/// <param name="Chain">Null if no archived log continues the backup.</param>
/// <param name="LastIndex">The index of the last entry that the replay may need.</param>
internal sealed record ReplayPlan(StoredBackup Backup, LogChain? Chain, ReplayTarget Target, ulong LastIndex)
{
    /// <summary>Set if the user's target is a time.</summary>
    public TimeCandidates? Candidates { get; init; }

    /// <summary>The last index that was archived after the backup without a gap.</summary>
    public ulong End => Chain?.Last ?? Backup.Manifest.LogIndex;

    /// <summary>The last index that a replay reaches before a segment is missing.</summary>
    public ulong Reach => Chain?.GetReach(Backup.Manifest.LogIndex) ?? End;

    /// <summary>The time up to which the backup and the chain contain every acknowledged write.</summary>
    public DateTimeOffset CompleteAt =>
        Chain?.Head?.CompleteAt is { } archived && archived > Backup.Manifest.StartedAt ? archived : Backup.Manifest.StartedAt;

    /// <summary>Returns the time up to which a restored state has the writes. An idle cluster keeps its state for a while.</summary>
    public DateTimeOffset? GetTimeOf(StatePosition state)
    {
        DateTimeOffset?[] times =
        [
            HistoryDescription.ToTime(state.ClockUnixMs),
            state.LogIndex == Backup.Manifest.LogIndex ? Backup.Manifest.StartedAt : null,
            state.LogIndex >= End ? CompleteAt : null,
        ];
        return times.Max();
    }

    public AgentException Unreachable() => new(
        AgentFailureReason.TargetUnreachable,
        $"The archive does not contain all entries up to the target. From {Backup.Location}, it reaches log index {End} and the time "
        + $"{CompleteAt.UtcDateTime:yyyy-MM-ddTHH:mm:ss.fffZ}; choose a target that does not exceed them.")
    {
        ReachableIndex = Reach,
    };
}
