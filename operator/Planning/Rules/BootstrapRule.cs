// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Planning.Lineage;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Rules;

/// <summary>
/// Bootstraps the cluster exactly once. The operator records the IDs in the status, initializes the first member, and then marks the
/// cluster as bootstrapped. From then on, this rule does nothing, even if ordinal 0 loses its volume.
/// </summary>
internal static class BootstrapRule
{
    public static Step? Decide(ClusterView view)
    {
        if (view.Bootstrapped)
            return null;
        var initialized = view.Slots.Where(slot => slot is { Identity: not null, Pod.Terminating: false }).ToList();
        if (initialized.Count > 0)
            return RecordExistingCluster(view, initialized);
        if (Scale(view) is { } scale)
            return scale;

        var uid = view.Desired.Uid;
        var lost = view.Slots.FirstOrDefault(slot => LostPodRule.IsLost(view, slot) && slot.IsUninitialized(uid));
        if (lost is { Pod: { } pod })
            return new Step.DeletePod($"{pod.Name} is on the lost node {pod.Node} and contains no data", pod.Name, pod.Uid, Force: true);
        // Do not bootstrap while any volume might hold data from an existing cluster.
        if (view.Slots.FirstOrDefault(slot => !slot.IsUninitialized(uid)) is { } unknown)
            return WaitForVolume(view, unknown);
        return InitializeFirstMember(view);
    }

    /// <summary>
    /// Marks the cluster as bootstrapped if its initialized members agree on the cluster ID. Either the bootstrap has just completed, or
    /// the volumes were retained from an earlier RaftCluster with the same name.
    /// </summary>
    private static Step RecordExistingCluster(ClusterView view, List<MemberSlot> initialized)
    {
        var (first, identity) = (initialized[0], initialized[0].Identity!);
        if (initialized.FirstOrDefault(slot => slot.Identity!.ClusterId != identity.ClusterId) is { } other)
        {
            return new Step.Wait(
                $"{first.Name} belongs to cluster {identity.ClusterId}, but {other.Name} belongs to cluster {other.Identity!.ClusterId}: "
                + "delete the PVCs of the cluster that you do not need",
                RequeueIntervals.Long);
        }

        if (view.ClusterId is { } recorded && recorded != identity.ClusterId)
        {
            return new Step.Wait(
                $"{first.Name} contains data of cluster {identity.ClusterId}, but cluster {recorded} is being bootstrapped: "
                + "delete its PVC",
                RequeueIntervals.Long);
        }

        return new Step.RecordBootstrapped(
            $"cluster {identity.ClusterId} exists", identity.ClusterId, MemberId.Parse(view.Status.FirstMemberId) ?? identity.MemberId)
        {
            IsNewIdentity = view.ClusterId is null,
            FormerIds = HistoryRule.FindFormerIds(view, identity.ClusterId),
            StartsMirror = view.Desired.Cluster.Spec.Bootstrap?.Etcd is not null && view is { ClusterId: not null, Status.Bootstrap: null },
        };
    }

    /// <summary>Adjusts the number of pods before the cluster is bootstrapped. Never removes a pod that may hold data.</summary>
    public static Step.ScaleStatefulSet? Scale(ClusterView view)
    {
        var replicas = view.Desired.Replicas;
        if (view.StatefulSetReplicas == replicas || view.Observation.StatefulSet is not { } statefulSet)
            return null;
        var canScaleIn = view.Slots.All(slot => slot.Ordinal < replicas || slot.IsUninitialized(view.Desired.Uid));
        return view.StatefulSetReplicas < replicas || canScaleIn
            ? new Step.ScaleStatefulSet($"scaling to {replicas} members", statefulSet.Metadata.Name, statefulSet.Metadata.Uid, replicas)
            : null;
    }

    private static Step InitializeFirstMember(ClusterView view)
    {
        var first = view.FindSlot(0)!;
        if (!first.AwaitsIdentity)
            return new Step.Wait($"{first.Name} is starting: {DescribeProblem(first)}", RequeueIntervals.Short);
        if (view.ClusterId is not { } clusterId || MemberId.Parse(view.Status.FirstMemberId) is not { } memberId)
        {
            var (newClusterId, newMemberId) = view.Observation.FreshIdentity;
            return new Step.RecordClusterIdentity($"assigning ID {newClusterId} to the new cluster", newClusterId, newMemberId);
        }

        if (RestoreSource.IsRequired(view.Desired.Cluster))
            return new Step.Wait($"{first.Name} is waiting to be restored", RequeueIntervals.Short);
        return first.Volume is { Terminating: false } volume
            ? new Step.InitializeMember(
                $"bootstrapping cluster {clusterId} with {first.Name} as member {memberId}",
                first.Name, first.Pod!.Uid, volume.Name, volume.Uid, clusterId, memberId, FormNewCluster: true)
            : new Step.Wait($"{first.Name} has no PVC yet", RequeueIntervals.Short);
    }

    private static Step.Wait WaitForVolume(ClusterView view, MemberSlot unknown) => unknown switch
    {
        { Volume.Terminating: true } => new($"the PVC of {unknown.Name} is being deleted", RequeueIntervals.Short),
        { Pod: null } when unknown.Ordinal < view.StatefulSetReplicas =>
            new($"{unknown.Name} has no pod: {unknown.Warning ?? "Kubernetes has not created it yet"}", RequeueIntervals.Short),
        { Pod: null } => new(
            $"PVC {unknown.Volume!.Name} may contain the only copy of an earlier cluster's data: set spec.replicas to "
            + $"{unknown.Ordinal + 1} to use it, or delete it if you are sure that you do not need it",
            RequeueIntervals.Long),
        { Volume: { Capacity: null, MemberId: null } volume } => new(
            $"PVC {volume.Name} of an earlier cluster has no volume yet: {DescribeProblem(unknown)}. If its storage class "
            + $"'{volume.StorageClass}' is wrong, delete the PVC",
            RequeueIntervals.Medium),
        _ => new($"it is unknown whether {unknown.Name} contains data: {DescribeProblem(unknown)}", RequeueIntervals.Short),
    };

    private static string DescribeProblem(MemberSlot slot) =>
        slot.Delay ?? (slot.Probe as MemberProbe.Unreachable)?.Reason ?? "the pod is being deleted";
}
