// SPDX-License-Identifier: Apache-2.0

namespace Raft.Operator.Planning.Rules;

/// <summary>
/// Selects the next pod to restart in a rolling update, which replaces all pods that were created from an outdated template.
/// </summary>
/// <remarks>
/// Followers restart first, beginning with the highest ordinal. Each member must be healthy and have caught up before the next one
/// restarts, so a broken template stops the update at the first pod. Then leadership moves to an updated member, and the former leader
/// restarts last. Earlier rules ensure that no membership change is in progress.
/// </remarks>
internal static class RollingUpdateRule
{
    private static readonly TimeSpan LongQueueTime = TimeSpan.FromMinutes(5);

    public static Step? Decide(ClusterView view)
    {
        var outdated = view.Slots.Where(view.Release.MayRestart).ToList();
        if (outdated.Count == 0 || !view.CanUpdatePods)
            return null;
        // The new template may be the remedy, and the healthy members do not need the sick one.
        if (outdated.Find(slot => slot is { Ailment: not null, IsLeader: false } && view.HealthyVotersWithout(slot) == view.VoterCount - 1)
            is { IsVoter: true } sick && view.CanRestart(sick))
            return Restart(sick);

        if (FindUnhealthyMember(view) is { } unhealthy)
            return WaitFor(view, unhealthy);

        if (outdated.LastOrDefault(slot => !slot.IsLeader) is { } follower)
        {
            // With one or two voters, any restart interrupts quorum, so waiting would not help.
            return view.CanRestart(follower) || view.VoterCount <= 2
                ? Restart(follower)
                : new Step.Wait($"{follower.Name} cannot restart without the cluster losing quorum", RequeueIntervals.Short);
        }

        var leader = outdated[0];
        if (view.VoterCount == 1)
            return Restart(leader);
        return TransferTarget.Select(view, mustBeUpdated: true) is { } target
            ? new Step.MoveLeader(
                $"transferring leadership from {leader.Name} to {target.Name}, which is up to date",
                leader.Name, target.Member!.Id, target.Name)
            : new Step.Wait($"{leader.Name} is the leader, and no other member can take over", RequeueIntervals.Short);
    }

    /// <summary>
    /// Waits while too many other clusters are being updated. An operator upgrade can change every cluster's pod template, and the rollout
    /// limit reduces the impact if the new template is broken.
    /// </summary>
    public static Step? WaitForOtherClusters(ClusterView view) => !view.CanUpdatePods && view.Slots.Any(view.IsOutdated)
        ? new Step.Wait("the rolling update is queued behind other clusters", QueueInterval(view))
        : null;

    /// <summary>
    /// Returns the polling interval for a cluster that is waiting to start its update. The interval grows with the time spent waiting,
    /// because a long wait indicates that many clusters are polling.
    /// </summary>
    private static TimeSpan QueueInterval(ClusterView view) =>
        view.Now.UtcDateTime - view.Progress.OutdatedSince > LongQueueTime ? RequeueIntervals.Long : RequeueIntervals.Medium;

    private static MemberSlot? FindUnhealthyMember(ClusterView view) => view.Slots.FirstOrDefault(
        slot => slot.Ordinal < view.Replicas && slot is not { Healthy: true, CaughtUp: true });

    private static Step.Wait WaitFor(ClusterView view, MemberSlot unhealthy) => new(
        unhealthy.Ailment is { } ailment ? $"{unhealthy.Name} must recover before the rolling update continues: {ailment.Description}"
        : CatchUp.Describe(view, unhealthy) is { } rest ? $"{unhealthy.Name} is catching up: {rest}"
        : view.IsRestarting(unhealthy) ? $"{unhealthy.Name} is restarting with the current template"
        : unhealthy.Pod is not null && !view.IsOutdated(unhealthy)
            ? $"{unhealthy.Name} has not recovered with the current template: {unhealthy.Trouble ?? "it is starting"}"
            : $"{unhealthy.Name} must recover before the rolling update continues",
        RequeueIntervals.Short);

    private static Step.DeletePod Restart(MemberSlot slot) =>
        new($"restarting {slot.Name} with the current template", slot.Name, slot.Pod!.Uid);
}
