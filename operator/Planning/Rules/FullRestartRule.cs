// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Rules;

/// <summary>
/// Upgrades members of release 0.0.1, which cannot work with later members. The cluster is unavailable while they restart, so a user
/// must approve the upgrade.
/// </summary>
internal static class FullRestartRule
{
    /// <summary>Blocks all changes, because these members do not support the operator's pod template.</summary>
    public static Step? AwaitApproval(ClusterView view) =>
        view.Upgrade.AwaitsApproval ? new Step.Wait(DescribeOffer(view), RequeueIntervals.Medium) : null;

    public static string DescribeOffer(ClusterView view)
    {
        var (names, spec) = (view.Desired.Names, view.Desired.Cluster.Spec);
        return "the members run release 0.0.1, so the operator changes nothing. Their upgrade stops all members and cannot be rolled "
            + (ImageName.Of(spec) == view.Upgrade.CurrentImage
                ? "back. To prepare it, set spec.version to a current version"
                : $"back. To approve it: {UserCommands.Approve(names, Labels.ApproveUpgrade, spec.Version)}");
    }

    /// <summary>Restarts one member first, so that an image that does not start leaves the cluster available.</summary>
    public static Step? Decide(ClusterView view)
    {
        if (!view.Upgrade.NeedsFullRestart)
            return null;
        var outdated = view.Slots.Where(slot => view.IsOutdated(slot) && !slot.Pod!.Terminating).ToList();
        var isFirst = outdated.Count >= view.StatefulSetReplicas;
        var hasStarted = view.Slots.Any(
            slot => !view.IsOutdated(slot) && slot.Identity?.Status?.MaxClusterVersion > MemberReport.IncompatibleVersion);
        if ((isFirst || hasStarted) && outdated.MinBy(slot => (slot.Healthy, slot.IsLeader)) is { } next)
            return new Step.DeletePod($"restarting {next.Name} for the approved upgrade", next.Name, next.Pod!.Uid);

        var problem = view.Slots.Where(slot => slot.Trouble is not null).Select(slot => $"; {slot.Name}: {slot.Trouble}");
        return new Step.Wait($"waiting for the new image to start{problem.FirstOrDefault()}", RequeueIntervals.Short);
    }
}
