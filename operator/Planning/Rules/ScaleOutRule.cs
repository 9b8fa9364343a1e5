// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Rules;

/// <summary>
/// Adds members, both to scale out and to replace removed members. The new pods start first and wait to be assigned an identity. Then their
/// members are added as learners, one at a time.
/// </summary>
internal static class ScaleOutRule
{
    public static Step? Decide(ClusterView view)
    {
        if (view.Deferred.FirstDue(FreeQuota(view)) is { } shrink)
            return shrink;

        // Further pods would compete with a missing one for a quota.
        var replicas = FindMissingPod(view) is null ? view.Size : Math.Min(view.Size, view.StatefulSetReplicas);
        if (view.StatefulSetReplicas < replicas && view.Observation.StatefulSet is { } statefulSet)
        {
            if (view.Observation.ForeignClaims is [var foreign, ..])
            {
                return AddLearner(view, view.StatefulSetReplicas) ?? new Step.Wait(
                    $"PVC {foreign.Name} was not created for this RaftCluster: delete it, or reduce spec.replicas",
                    RequeueIntervals.Long);
            }

            var reason = view.Move.State == MoveState.WithTemporary
                ? $"starting {view.Desired.Names.Pod(replicas - 1)} as a temporary member for the move"
                : $"scaling to {replicas} members";
            var grow = RemoveEarlierClaim(view)
                ?? new Step.ScaleStatefulSet(reason, statefulSet.Metadata.Name, statefulSet.Metadata.Uid, replicas);
            return view.Deferred.FirstDue(grow) ?? AddLearner(view, view.StatefulSetReplicas);
        }

        return AddLearner(view, replicas);
    }

    /// <summary>Keeps a cluster with withdrawn pods from counting as settled.</summary>
    public static Step? Wait(ClusterView view) => view.Replicas < view.Desired.Replicas
        ? new Step.Wait("the new members wait until the existing ones are updated", RequeueIntervals.Medium)
        : null;

    private static MemberSlot? FindMissingPod(ClusterView view) =>
        view.Slots.FirstOrDefault(slot => slot is { Pod: null, Member: null } && slot.Ordinal < view.StatefulSetReplicas);

    /// <summary>
    /// Kubernetes creates the new pods in any order, so a later one can use up a quota. It could not join, because members leave no gap.
    /// </summary>
    private static Step.ScaleStatefulSet? FreeQuota(ClusterView view)
    {
        if (FindMissingPod(view) is not { Warning: not null } missing || view.Observation.StatefulSet is not { } statefulSet)
            return null;
        var later = view.Slots.Where(slot => slot.Ordinal > missing.Ordinal && slot.Ordinal < view.StatefulSetReplicas).ToList();
        return later.Exists(slot => slot.AwaitsIdentity && view.Growth.WouldLeaveGap(slot))
            && later.TrueForAll(slot => slot.Member is null && (slot.Pod is null || slot.IsUninitialized(view.Desired.Uid)))
                ? new($"withdrawing the pods after {missing.Name}, so that it can be created first",
                    statefulSet.Metadata.Name, statefulSet.Metadata.Uid, missing.Ordinal + 1)
                : null;
    }

    private static Step? AddLearner(ClusterView view, int replicas)
    {
        var vacant = view.Slots.Where(slot => slot.Ordinal < replicas && slot.Member is null).ToList();
        if (vacant.Count == 0)
            return null;
        var ready = vacant.FirstOrDefault(slot => slot is { AwaitsIdentity: true, Volume.Terminating: false });
        if (ready is not { Volume: { } volume } || view.Growth.WouldLeaveGap(ready))
        {
            return new Step.Wait(
                $"{vacant[0].Name} cannot become a member yet: {DescribeProblem(vacant[0], view)}", RequeueIntervals.Short);
        }

        if (PlacementRule.FindUnplaced(view, ready) is { } unplaced)
            return new Step.Wait($"{ready.Name} cannot become a member yet: {unplaced.Name} has no node", RequeueIntervals.Short);

        var peerUrl = view.Desired.Names.PeerUrl(ready.Name, view.Desired.Cluster.Spec.Tls.Enabled);
        return new Step.AddLearner($"adding {ready.Name} as a learner", ready.Name, peerUrl, volume.Name, volume.Uid);
    }

    /// <summary>
    /// Deletes a leftover PVC before scaling out. Otherwise, the new pod would start with the data of the member that previously had its
    /// ordinal. A slot beyond the StatefulSet can still hold a member, if a user has scaled the StatefulSet in.
    /// </summary>
    private static Step? RemoveEarlierClaim(ClusterView view)
    {
        var claim = view.Slots.FirstOrDefault(slot =>
            slot is { Volume: not null, Member: null } && slot.Ordinal >= view.StatefulSetReplicas && slot.Ordinal < view.Size)
            ?.Volume;
        if (claim is null)
            return null;
        if (claim.Terminating)
            return new Step.Wait($"PVC {claim.Name} is being deleted", RequeueIntervals.Short);
        return claim.ClusterUid == view.Desired.Uid
            ? new Step.DeleteVolumeClaim($"{claim.Name} contains data of a removed member", claim.Name, claim.Uid)
            : new Step.Wait($"PVC {claim.Name} belongs to another cluster: delete it", RequeueIntervals.Long);
    }

    private static string DescribeProblem(MemberSlot vacant, ClusterView view) => vacant switch
    {
        _ when LostPodRule.DescribeOutage(view, vacant) is { } outage => outage,
        { Delay: { } delay } => delay,
        { Pod: null } => "the pod does not exist",
        { Volume.Terminating: true } => "its previous volume is being deleted",
        { Identity: { } identity } when identity.ClusterId != view.ClusterId =>
            $"its volume belongs to cluster {identity.ClusterId}: delete the PVC",
        { Probe: MemberProbe.Unreachable unreachable } => unreachable.Reason,
        _ => "it is starting",
    };
}
