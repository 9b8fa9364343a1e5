// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Planning.Objects;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Rules;

/// <summary>
/// Replaces a pod that is stuck terminating on a lost node. The process may still be running there, so the new pod must not reuse the
/// volume or the member ID. The operator removes the member, then the PVC, then the pod.
/// </summary>
internal static class LostPodRule
{
    public static Step? Decide(ClusterView view)
    {
        if (view.Slots.FirstOrDefault(slot => IsLost(view, slot) && !IsLeftToOthers(view, slot)) is not { Pod: { } pod } lost)
            return null;
        if (lost.Member is { } member)
        {
            return view.CanRemove(lost)
                ? new Step.RemoveMember($"{lost.Name} was on the lost node {pod.Node}; replacing the member", lost.Name, member.Id)
                : new Step.Wait(
                    $"{lost.Name} was on the lost node {pod.Node}, but too few other members are healthy to replace it",
                    RequeueIntervals.Short);
        }

        return lost.Volume is { Terminating: false } volume
            ? new Step.DeleteVolumeClaim($"{volume.Name} belonged to a member on a lost node", volume.Name, volume.Uid)
            : new Step.DeletePod($"{lost.Name} is on the lost node {pod.Node}", pod.Name, pod.Uid, Force: true);
    }

    /// <summary>
    /// Whether the pod's node is lost, and either its deletion is overdue by <c>spec.recovery.lostPodSeconds</c> or a user has requested the
    /// replacement.
    /// </summary>
    public static bool IsLost(ClusterView view, MemberSlot slot) => slot.Pod is { NodeLost: true } pod
        && (pod.ReplacementRequested || (view.Now >= pod.DeletionTimestamp + Patience(view) && !CatchUp.IsAdvancing(view, slot)));

    /// <summary>Describes the outage of the slot's node, the next step, and how to speed it up. Returns null if the node is up.</summary>
    public static string? DescribeOutage(ClusterView view, MemberSlot slot)
    {
        if (FindOutage(view, slot) is not { } outage)
            return null;

        var replace = UserCommands.Replace(view.Desired.Names, slot.Name);
        var shortcut = outage.HasLocalVolume || outage.Since is null
            ? DamagedMemberRule.AcceptsRequest(view, slot) ? $". To replace it now: {replace}" : ""
            : ". If you are sure that the node is powered off, the pod can move now and keep its volume: "
                + $"kubectl taint node {outage.Node} node.kubernetes.io/out-of-service=nodeshutdown:NoExecute";
        return DescribeWait(view, slot) + shortcut;
    }

    /// <summary>Describes the outage of the slot's node, and the operator's next step. Returns null if the node is up.</summary>
    public static string? DescribeWait(ClusterView view, MemberSlot slot)
    {
        if (FindOutage(view, slot) is not { } outage)
            return null;

        var replacesAt = (slot.Pod?.DeletionTimestamp ?? outage.EvictsAt + PodTemplateBuilder.GracePeriod) + Patience(view);
        var next = slot switch
        {
            { Member: null } when view.MembersKnown => "the pod has no member, and waits for the node",
            _ when !view.CanRemove(slot) => "too few other members are healthy to replace the member, so the operator waits for the node",
            _ when outage.LacksSpareVolume =>
                "its volume is local, and no other node can provide one, so the operator waits for the node or a spare volume",
            { Pod.Node: null } => "its volume is local, so the operator waits for the node",
            _ when replacesAt is null => "the pod tolerates this, so the operator waits for the node",
            _ => $"unless it returns, the operator replaces the member and its volume at about {replacesAt:u}",
        };
        return $"node {outage.Node} {(outage.Since is { } since ? $"has been down since {since:u}" : "no longer exists")}; {next}";
    }

    private static TimeSpan Patience(ClusterView view) => TimeSpan.FromSeconds(view.Desired.Cluster.Spec.Recovery.LostPodSeconds);

    private static OutageView? FindOutage(ClusterView view, MemberSlot slot) => view.Observation.Outages.GetValueOrDefault(slot.Ordinal);

    /// <summary>
    /// <see cref="DamagedMemberRule"/> removes a member on request, because it first retains the volume. A member that cannot be replaced
    /// stays, because its data counts towards the quorum again when the node returns.
    /// </summary>
    private static bool IsLeftToOthers(ClusterView view, MemberSlot slot) => slot.Member is not null
        && (slot.Pod!.ReplacementRequested || (slot.Ordinal < view.Size && FindOutage(view, slot)?.LacksSpareVolume == true));
}
