// SPDX-License-Identifier: Apache-2.0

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
}
