// SPDX-License-Identifier: Apache-2.0

using k8s.Models;

namespace Raft.Operator.Planning.Rules;

/// <summary>
/// Asks Karpenter to keep the nodes that have local volumes, because their data would go with them. The template cannot do that, because
/// the kind of a volume is known only once it is bound.
/// </summary>
internal static class LocalVolumeRule
{
    public static Step? Decide(ClusterView view) => view.Desired.Cluster.Spec.PodAnnotations?.ContainsKey(Labels.DoNotDisrupt) == true
        ? null
        : view.Deferred.FirstDue(
            from slot in view.Slots
            where slot is { Volume.IsLocal: true, Pod: { Node: not null, Terminating: false, HasDisruptionChoice: false } }
            select new Step.ProtectPod($"annotating {slot.Name} for Karpenter, because its volume is local", slot.Name, slot.Pod!.Uid));

    /// <summary>The annotation goes with the pods, and an autoscaler deletes empty nodes regardless of their volumes.</summary>
    public static string? FindObstacleToParking(ClusterView view)
    {
        if (view.Desired.Cluster.GetAnnotation(Labels.NodesStay) == "true"
            || view.Slots.FirstOrDefault(slot => slot.Volume is { IsLocal: true } && IsOnDisposableNode(view, slot)) is not { } exposed)
        {
            return null;
        }

        return $"you have confirmed that the nodes stay. The volume of {exposed.Name} is local, and an autoscaler would delete it with its "
            + $"empty node. If none will, run: {UserCommands.Approve(view.Desired.Names, Labels.NodesStay, "true")}";
    }

    /// <summary>A node that is not known yet is probably like the others.</summary>
    private static bool IsOnDisposableNode(ClusterView view, MemberSlot slot) =>
        view.Observation.Nodes.FirstOrDefault(node => node.Name == slot.Pod?.Node)?.IsDisposable
        ?? view.Observation.Nodes.Any(node => node.IsDisposable);
}
