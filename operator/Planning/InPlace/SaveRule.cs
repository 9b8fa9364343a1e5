// SPDX-License-Identifier: Apache-2.0

using Raft.AgentApi;
using Raft.Operator.Api;
using Raft.Operator.Planning.Agents;
using Raft.Operator.Planning.Recovery;
using Raft.Operator.Planning.Rules;

namespace Raft.Operator.Planning.InPlace;

/// <summary>Pauses the writes, has the last state saved, and begins the recovery. Any other end of this state ends the pause.</summary>
internal static class SaveRule
{
    /// <summary>The writes are paused, or about to be.</summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>Always returns a step, so that no other operation begins.</summary>
    public static Step Decide(ClusterView view, InPlaceStatus restore)
    {
        var isPaused = view.Pause is not null;
        if (restore.SaveProblem is not null)
            return (isPaused || view.Leader is null ? null : view.Deferred.FirstDue(Pause(view, restore))) ?? Fence(view, restore, null);
        if (PreparationJob.FindProblem(view, restore.Target!.Store) is { } problem)
            return InPlaceTransitions.Cancel(view, restore, problem);
        if (PreparationJob.Ensure(view, Describe(view, restore), "saving the current state") is { } start)
            return start;

        var job = PreparationJob.Find(view);
        if ((job?.Failure ?? job?.StartProblem) is { } failure && (job!.Failure is not null || isPaused || IsOverdue(view, restore)))
            return GiveUp(view, restore, failure);

        // The Job does everything else first, so that a store or a node in trouble costs no pause.
        if (job?.Result?.Saved is not { } saved)
            return !isPaused && view.Leader is not null && IsJobWaiting(view) ? Pause(view, restore) : Wait(view);
        if (view.Leader is null)
            return Wait(view);

        return isPaused
            ? Fence(view, restore, saved)
            : InPlaceTransitions.Cancel(view, restore, "someone has ended the pause, so the saved state may lack writes");
    }

    public static string DescribeWait(ClusterView view) =>
        PreparationJob.Find(view)?.StartProblem is { } problem ? $"the current state cannot be saved yet: {problem.Message}"
        : view.Leader is null ? "the restore in place waits for a quorum"
        : view.Pause is null ? $"Job {view.Desired.Names.PreparationJob} prepares to save the current state"
        : $"the writes are paused, and Job {view.Desired.Names.PreparationJob} saves the current state";

    private static bool IsJobWaiting(ClusterView view) => view.Observation.InPlace.Progress?.AwaitsPause == true;

    /// <summary>Repairs wait for this state, so a Job that does not start must not prolong it.</summary>
    private static bool IsOverdue(ClusterView view, InPlaceStatus restore) =>
        view.Now.UtcDateTime - restore.Since > ClusterGrowth.LongPatience;

    private static Step.Wait Wait(ClusterView view) =>
        new(DescribeWait(view), view.Leader is null ? RequeueIntervals.Short : PollInterval);

    private static InPlaceStep.PauseWrites Pause(ClusterView view, InPlaceStatus restore) =>
        new("pausing the writes", view.ClusterId!.Value, (uint)restore.Pause!.Value);

    /// <summary>Without a target, there is nothing to propose. Otherwise, a user may still give up the current state.</summary>
    private static InPlaceStep.RecordInPlace GiveUp(ClusterView view, InPlaceStatus restore, AgentProblem failure) =>
        failure.Reason == nameof(AgentFailureReason.BackupMissing)
            ? InPlaceTransitions.Cancel(view, restore, $"the target is gone: {failure.Message}")
            : InPlaceTransitions.Propose(view, restore with { SaveProblem = $"Saving it has failed. {failure.Message}" });

    private static AgentWorkload Describe(ClusterView view, InPlaceStatus restore)
    {
        var store = PreparationJob.FindStore(view, restore.Target!.Store)!;
        var pods = Enumerable.Range(0, view.StatefulSetReplicas).Select(view.Desired.Names.Pod);
        var members = AgentMounts.Members(view.Desired.Cluster, pods);
        var target = BackupLocation.TryParse(restore.Target.Path)!;
        var task = new SaveTask(AgentMounts.Store(store), PreparationJob.Locate(view), members, (uint)restore.Pause!.Value, target);
        return PreparationJob.Describe(view, store, task);
    }

    /// <param name="saved">Null if a user has given up the current state.</param>
    private static Step Fence(ClusterView view, InPlaceStatus restore, SavedState? saved)
    {
        var target = restore.Target! with { Access = saved?.Access };
        var restoring = restore with
        {
            State = InPlaceStates.Restoring,
            Since = view.Now.UtcDateTime,
            Saved = saved is null ? null : new()
            {
                Name = saved.Backup.BackupId,
                Store = target.Store,
                Path = saved.Backup.ToString(),
                LogIndex = saved.LogIndex,
                TargetIndex = saved.LogIndex,
            },
        };
        return QuorumRecoveryRule.BeginFencing(view, new() { Proposal = restore.Proposal, Backup = target }) with { InPlace = restoring };
    }
}
