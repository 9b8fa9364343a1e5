// SPDX-License-Identifier: Apache-2.0

using k8s;
using k8s.Models;
using Raft.Operator.Planning.Lineage;
using Raft.Operator.Planning.Objects;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Rules;

/// <summary>Creates the ServiceAccount, the Services and the PodDisruptionBudget, and reverts external changes to them.</summary>
internal static class ObjectRule
{
    private const string IfHealthyBudget = "IfHealthyBudget";

    public static Step? Decide(ClusterView view) => view.Deferred.FirstDue(FindSteps(view));

    private static IEnumerable<Step?> FindSteps(ClusterView view)
    {
        foreach (var desired in DesiredObjects(view))
        {
            var existing = view.Observation.Objects.FirstOrDefault(
                other => other.Metadata.Name == desired.Metadata.Name && other.GetType() == desired.GetType());
            var name = $"{desired.Kind} {desired.Metadata.Name}";
            if (existing is null)
                yield return new Step.CreateObject($"creating {name}", desired);
            else if (ObjectDrift.Differs(desired, existing))
                yield return new Step.UpdateObject($"updating {name}, which differs from its desired state", desired, existing.Uid());
        }

        yield return FindUnneededBudget(view) is { } budget
            ? new Step.DeleteDisruptionBudget(
                "spec.disruptionBudget.enabled is false", budget.Metadata.Name, budget.Metadata.Uid, view.Observation.Features.PolicyV1)
            : null;
    }

    /// <summary>
    /// Returns the number of pods that can be evicted at the same time, which is 0 during a membership change, and while evictions
    /// could delete the volumes of a quorum. Unless the spec sets a number, it is as many as the cluster can tolerate without losing
    /// quorum. Clusters with one or two members cannot tolerate any failure, but still permit one eviction so that their nodes can be
    /// drained.
    /// </summary>
    public static int MaxUnavailable(ClusterView view)
    {
        var isChanging = view.Members.Any(member => member.IsLearner)
            || (view.MembersKnown && view.VoterCount == 2 && view.Desired.Replicas != 2)
            || view.Slots.Count(view.HasDoomedVolume) > Quorum.Tolerance(Math.Max(1, view.VoterCount));
        if (isChanging)
            return 0;
        var voters = view.VoterCount > 0 ? Math.Min(view.VoterCount, view.Desired.Replicas) : view.Desired.Replicas;
        return view.Desired.Cluster.Spec.DisruptionBudget.MaxUnavailable ?? Math.Max(1, Quorum.Tolerance(voters));
    }

    private static IEnumerable<IKubernetesObject<V1ObjectMeta>> DesiredObjects(ClusterView view)
    {
        yield return view.Desired.ServiceAccount;
        yield return view.Desired.PeerService;
        if (RetainedVolumes.Judge(view) is null or RetainedStandby.Accepted)
            yield return view.Desired.ClientService;
        if (view.Desired.Cluster.Spec.DisruptionBudget.Enabled)
            yield return CreateBudget(view);
    }

    /// <summary>A new pod that cannot start would use up a maximum, so the budget then names the voters that must remain instead.</summary>
    private static V1PodDisruptionBudget CreateBudget(ClusterView view)
    {
        var evictions = MaxUnavailable(view);
        var budget = view.Desired.DisruptionBudget(evictions, view.Observation.Features);
        if (view.Observation.Features.UnhealthyPodEvictionPolicy && ProtectsLastCopy(view))
            budget.Spec.UnhealthyPodEvictionPolicy = IfHealthyBudget;
        var others = view.Slots.Where(slot => !slot.IsVoter).ToList();
        if (evictions > 0 && view.VoterCount >= Math.Min(3, view.Desired.Replicas)
            && others.Exists(slot => slot.IsStuckAt(view.Now)) && !others.Exists(slot => slot.Pod?.Ready == true))
            budget.Spec = budget.Spec with { MaxUnavailable = null, MinAvailable = Math.Max(0, view.VoterCount - evictions) };
        return budget;
    }

    /// <summary>
    /// Without a quorum, no pod is ready, and one of them may have the last copy of the data. The protection continues while a
    /// replacement or a recovery leaves fewer than three voters.
    /// </summary>
    private static bool ProtectsLastCopy(ClusterView view)
    {
        var voters = view.MembersKnown ? view.VoterCount : StatefulSetRule.RequiredReplicas(view);
        var wasProtected = view.Observation.Objects.OfType<V1PodDisruptionBudget>()
            .Any(budget => budget.Spec?.UnhealthyPodEvictionPolicy == IfHealthyBudget);
        return voters >= 3 || (wasProtected && view.Desired.Replicas >= 3);
    }

    private static V1PodDisruptionBudget? FindUnneededBudget(ClusterView view) => view.Desired.Cluster.Spec.DisruptionBudget.Enabled
        ? null
        : view.Observation.Objects.OfType<V1PodDisruptionBudget>().FirstOrDefault(
            budget => Ownership.Of(budget) is { Terminating: false } ownership && ownership.IsOwnedBy(view.Desired.Cluster));
}
