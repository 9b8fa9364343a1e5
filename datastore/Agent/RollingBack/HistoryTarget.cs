// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Histories;
using Raft.AgentApi;
using Raft.Client.Commands;

namespace Raft.Agent.RollingBack;

/// <summary>The place of a rollback's target in the history of the running cluster.</summary>
/// <param name="Revision">Null if the history does not have the target.</param>
/// <param name="Problem">The reason for that.</param>
/// <param name="IsApproximate">Whether a log archive can be more exact.</param>
internal sealed record HistoryTarget(long? Revision, string? Problem = null, bool IsApproximate = false)
{
    public static AgentException Ambiguous(string candidates) => new(
        AgentFailureReason.TargetAmbiguous,
        $"The clocks disagree, so several states fit the time: {candidates}. Nothing was changed. Compare their previews, and roll back "
        + "to one of these revisions.");

    /// <exception cref="AgentException">Several revisions fit the time.</exception>
    public static async Task<HistoryTarget> FindAsync(LiveCluster cluster, AncestorSearch ancestors, RecoveryPoint target)
    {
        if (target.Revision is { } revision)
            return await cluster.HasRevisionAsync(revision) ? new(revision) : new(null, $"Revision {revision} has been compacted");

        var found = await cluster.LocateAsync(new() { TimeUnixMs = target.Time!.Value.ToUnixTimeMilliseconds() });
        var candidates = string.Join(", ", found.Candidates.Select(static candidate => $"revision {candidate}"));
        if (found.Revision > 0 && !ancestors.CanAnswer(target, found.Revision))
            return new(null, "The time precedes a restore or a recovery, which may have discarded its writes");
        if (found.Revision > 0)
            return candidates is "" ? new(found.Revision, IsApproximate: found.IsApproximate) : throw Ambiguous(candidates);
        if (candidates is not "")
            return new(null, $"The clocks disagree, so the time fits {candidates}, but also a state that the history lacks");

        var earliest = TimeArguments.Format(found.EarliestUnixMs) is { } time ? $" (it can return to {time} or later)" : "";
        if (ancestors.PrecedesUnknownParent(target))
            return new(null, $"The time precedes a restore or an import whose data does not name its earlier history{earliest}");
        return new(null, found.IsUndated
            ? $"The time of imported or migrated writes is unknown to the history{earliest}"
            : $"The history does not go back to {target.Time:u}{earliest}");
    }
}
