// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using k8s.Models;
using Raft.Operator.Planning.Objects;

namespace Raft.Operator.Planning.Rules;

/// <summary>Creates the StatefulSet, reverts external changes to it, and ensures that each member has a pod.</summary>
internal static class StatefulSetRule
{
    public static Step? Decide(ClusterView view) => view.Deferred.FirstDue(FindSteps(view));

    /// <summary>Whether the existing template lists all fenced clusters.</summary>
    public static bool HasFencing(ClusterView view, V1StatefulSet existing) =>
        !view.FencedClusterIds.Except(existing.Spec.Template.GetAnnotation(Labels.FencedClusterIds)?.Split(',') ?? []).Any();

    private static IEnumerable<Step?> FindSteps(ClusterView view)
    {
        var desired = view.Desired;
        var requiredReplicas = RequiredReplicas(view);
        if (view.Observation.StatefulSet is not { } existing)
        {
            var replicas = requiredReplicas > 0 ? requiredReplicas : desired.Replicas;
            var created = desired.StatefulSet(replicas, Complete(view, view.Release.Template), desired.StorageSize);
            view.Move.Fallback?.ApplyTo(StatefulSetBuilder.FindClaimTemplate(created)!);
            yield return new Step.CreateObject(
                string.Create(CultureInfo.InvariantCulture, $"creating StatefulSet {desired.Names.StatefulSet} with {replicas} pods"),
                created);
            yield break;
        }

        // The template comes first, because the additional pods get it.
        var name = existing.Metadata.Name;
        yield return Update(view.Release.Template);
        if (view.StatefulSetReplicas < requiredReplicas)
        {
            yield return new Step.ScaleStatefulSet(
                $"{desired.Names.Pod(requiredReplicas - 1)} is a member and needs its pod", name, existing.Metadata.Uid, requiredReplicas);
        }

        // A recovery must not depend on a new template that the API server rejects.
        if (!HasFencing(view, existing))
            yield return Update(existing.Spec.Template);

        Step? Update(V1PodTemplateSpec template)
        {
            // Keep the existing size, because the claim template is immutable. ClaimRule recreates the StatefulSet to change it.
            var size = StatefulSetBuilder.ClaimSize(existing) ?? desired.StorageSize;
            var target = desired.StatefulSet(view.StatefulSetReplicas, Complete(view, template), size);
            return Differs(target, existing)
                ? new Step.UpdateObject($"updating StatefulSet {name}, which differs from its desired state", target, existing.Metadata.Uid)
                : null;
        }
    }

    /// <summary>Adds the parts that only new pods need. They are not in the hash, so they restart no pod.</summary>
    private static V1PodTemplateSpec Complete(ClusterView view, V1PodTemplateSpec template)
    {
        var hasTemporaryMember = view.Move.IsActive && Math.Max(view.Size, view.StatefulSetReplicas) > view.Desired.Replicas;
        template = PodPlacement.Ignoring(template, hasTemporaryMember ? view.Desired.Names.Pod(view.Desired.Replicas) : null);
        return PodTemplateBuilder.WithFencedClusters(template, view.FencedClusterIds);
    }

    /// <summary>
    /// Returns the number of pods that the existing members need. If the member list is unknown, uses the members from the previous status.
    /// </summary>
    public static int RequiredReplicas(ClusterView view)
    {
        if (!view.Bootstrapped)
            return 0;
        var ordinals = view.MembersKnown
            // A learner beyond the desired replica count needs no pod, because LearnerRule will remove it.
            ? view.Slots
                .Where(slot => slot.IsVoter || (slot.Member is not null && slot.Ordinal < view.Size))
                .Select(slot => slot.Ordinal)
            : (view.Status.Members ?? []).Where(member => member.Id is not null).Select(member => member.Ordinal);

        // A cluster that was recreated on retained volumes knows its members only from their PVCs.
        if (!view.MembersKnown && !ordinals.Any() && view.Observation.ForeignClaims.IsEmpty)
            ordinals = view.Observation.Volumes.Where(volume => volume.ClusterId == view.ClusterId).Select(volume => volume.Ordinal);
        return ordinals.DefaultIfEmpty(-1).Max() + 1;
    }

    private static bool Differs(V1StatefulSet target, V1StatefulSet existing)
    {
        if (ReferenceEquals(target.Spec.Template, existing.Spec?.Template) && target.Spec.Replicas == existing.Spec!.Replicas)
            return false;
        // Keep the existing claim template: it is immutable, and its labels may still hold the UID of an earlier RaftCluster.
        target.Spec.VolumeClaimTemplates = existing.Spec?.VolumeClaimTemplates;
        return ObjectDrift.Differs(target, existing)
            || target.Spec.Template.GetAnnotation(Labels.TemporaryMember) != existing.Spec!.Template.GetAnnotation(Labels.TemporaryMember);
    }
}
