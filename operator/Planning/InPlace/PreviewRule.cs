// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.AgentApi;
using Raft.Operator.Api;
using Raft.Operator.Planning.Agents;

namespace Raft.Operator.Planning.InPlace;

/// <summary>Verifies the target of a restore in place by restoring it elsewhere, and proposes exactly that state.</summary>
internal static class PreviewRule
{
    public static Step? Decide(ClusterView view, InPlaceStatus restore)
    {
        var target = InPlaceRequest.TryParse(restore.Request, out _)!.Backup;
        var named = view.Observation.InPlace.Backup;
        if (RestoreSource.Of(target, named) is not { } source)
            return InPlaceTransitions.Cancel(view, restore, $"RaftBackup {target.Name} does not exist, or has not completed");
        if (PreparationJob.FindProblem(view, source.Store) is { } problem)
            return InPlaceTransitions.Cancel(view, restore, problem);
        if (PreparationJob.Ensure(view, Describe(view, source), "verifying the target") is { } start)
            return start;

        var job = PreparationJob.Find(view);
        if (job?.Failure is { } failure)
            return InPlaceTransitions.Cancel(view, restore, $"the target cannot be restored: {failure.Message}");
        if (job?.Result?.Preview is not { } preview || TrialRule.DescribeWait(view) is not null)
            return null;

        var verified = restore with
        {
            Target = Pin(source.Store, preview, byRevision: target.Target?.Revision is not null),
            StateAt = preview.StateAt?.UtcDateTime,
            Revision = preview.Revision,
            Writes = preview.Writes,
            Keys = preview.Keys,
            SaveProblem = preview.SaveProblem,
        };
        return InPlaceTransitions.Propose(view, verified);
    }

    public static string DescribeWait(ClusterView view) => PreparationJob.Find(view) switch
    {
        { StartProblem: { } problem } => $"the target cannot be verified yet: {problem.Message}",
        { Result: not null } when TrialRule.DescribeWait(view) is { } trial => $"the target is verified, but {trial}",
        _ => $"Job {view.Desired.Names.PreparationJob} is verifying the target",
    };

    private static AgentWorkload Describe(ClusterView view, RestoreSource source)
    {
        var own = PreparationJob.Locate(view);
        var origin = source.Origin is RestoreOrigin.NewestBackup newest
            ? newest with { Namespace = newest.Namespace ?? own.Namespace, Name = newest.Name ?? own.Name }
            : source.Origin;
        var store = PreparationJob.FindStore(view, source.Store)!;
        var members = AgentMounts.Service(view.Desired.Cluster);
        var task = new RestorePreviewTask(AgentMounts.Store(store), origin, own, members, AgentMounts.Scratch);

        // The Job needs as much memory and scratch space as the verification of a backup.
        var schedules = view.Observation.Backups.Schedules.OrderBy(schedule => schedule.Name(), StringComparer.Ordinal);
        var capacity = schedules.Select(schedule => schedule.Spec.Verification).FirstOrDefault(verification => verification is not null);
        return PreparationJob.Describe(view, store, task) with { Capacity = capacity };
    }

    private static RecoveryBackup Pin(string store, RestorePreview preview, bool byRevision)
    {
        var backup = BackupLocation.TryParse(preview.Uri)!;
        return new()
        {
            Name = backup.BackupId,
            Store = store,
            Path = backup.ToString(),
            LogIndex = preview.LogIndex,
            TargetIndex = preview.LogIndex,
            TargetRevision = byRevision ? preview.Revision : null,
        };
    }
}
