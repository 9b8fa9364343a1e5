// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Planning.Certificates;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Rules;

/// <summary>
/// Blocks all changes while an object that the cluster needs exists but is not owned by the cluster. Later rules can therefore assume that
/// the cluster owns its existing objects.
/// </summary>
internal static class OwnershipRule
{
    public static Step? Decide(ClusterView view)
    {
        var cluster = view.Desired.Cluster;
        if (FindForeignObjects(view).FirstOrDefault() is { } foreign)
            return new Step.Wait(Describe(view, foreign), RequeueIntervals.Long);
        var others = FindObjects(view).Where(existing => existing.Terminating || !existing.IsOwnedBy(cluster));
        return others.FirstOrDefault() switch
        {
            null => null,
            { Terminating: false } adoptable when adoptable.CanBeAdoptedBy(cluster) => new Step.AdoptObject(
                $"adopting {adoptable.Kind} {adoptable.Name}, which is meant for this cluster", adoptable),
            var leftover => new Step.Wait($"the previous {leftover.Kind} {leftover.Name} is still being deleted", RequeueIntervals.Short),
        };
    }

    /// <summary>Returns the existing objects that the cluster needs but does not own and is not allowed to adopt.</summary>
    public static IEnumerable<Ownership> FindForeignObjects(ClusterView view)
    {
        var cluster = view.Desired.Cluster;
        return FindObjects(view).Where(existing => !existing.Terminating && !existing.IsOwnedBy(cluster)
            && !existing.IsLeftoverOf(cluster) && !existing.CanBeAdoptedBy(cluster));
    }

    /// <summary>Explains how a user can resolve the conflict.</summary>
    public static string Describe(ClusterView view, Ownership foreign)
    {
        var names = view.Desired.Names;
        if (foreign.Problem is { } problem)
            return $"{foreign.Kind} {foreign.Name} cannot be adopted: {problem}";
        return foreign.Controller is { } controller
            ? $"{foreign.Kind} {foreign.Name} belongs to {controller.Kind} {controller.Name}: use another name for the RaftCluster"
            : $"{foreign.Kind} {foreign.Name} was not created for this RaftCluster: delete it, use another name for the RaftCluster, or permit "
                + $"the adoption with kubectl annotate -n {names.Namespace} {foreign.Kind.ToLowerInvariant()} {foreign.Name} "
                + $"{Labels.AdoptBy}={names.Cluster} (deleting the RaftCluster can then delete this object)";
    }

    /// <summary>
    /// Returns the reason an object cannot be adopted, or null if there is none. A Service with an unnamed port cannot be adopted, because
    /// the operator adds ports and Kubernetes requires all ports of a multi-port Service to be named.
    /// </summary>
    private static string? FindProblem(object existing) =>
        existing is k8s.Models.V1Service { Spec.Ports: [{ Name: null or "" }] } service && service.Metadata.Annotations is { } annotations
        && annotations.ContainsKey(Labels.AdoptBy)
            ? "give its port a name, so that the cluster's ports can be added"
            : null;

    private static IEnumerable<Ownership> FindObjects(ClusterView view)
    {
        var desired = view.Desired;
        foreach (var existing in view.Observation.Objects)
        {
            if (desired.Cluster.Spec.DisruptionBudget.Enabled || existing is not k8s.Models.V1PodDisruptionBudget)
                yield return Ownership.Of(existing) with { Problem = FindProblem(existing) };
        }

        if (view.Observation.StatefulSet is { } statefulSet)
            yield return Ownership.Of(statefulSet);
        // In a running cluster, a PVC that was not created for the cluster blocks only ScaleOutRule, so that repairs continue.
        var isRunning = view.Bootstrapped && view.Observation.StatefulSet is not null;
        foreach (var claim in isRunning ? [] : view.Observation.ForeignClaims)
            yield return claim;
        // Secrets named in the spec belong to the user and are only read, so they need no ownership check.
        if (!desired.Cluster.Spec.Tls.Enabled || CertificateNames.Of(desired.Cluster) is not { IssuedByOperator: true } names)
            yield break;
        foreach (var secret in view.Observation.Secrets)
        {
            var problem = names.Leaves.Contains(secret.Name) ? null : secret.AuthorityProblem;
            yield return AuthorityRetentionRule.Classify(view, secret.Ownership) with { Problem = problem };
        }
    }
}
