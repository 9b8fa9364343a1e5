// SPDX-License-Identifier: Apache-2.0

namespace Raft.Operator.Planning.Rules;

/// <summary>Blocks all changes while the cluster is being deleted, is paused or has an invalid spec.</summary>
internal static class PreconditionRule
{
    /// <summary>Takes no action on a cluster that is being deleted, because Kubernetes garbage-collects its objects.</summary>
    public static Step? Deleting(ClusterView view) =>
        view.Desired.Cluster.Metadata.DeletionTimestamp is null ? null : new Step.Nothing("the cluster is being deleted");

    public static Step? Paused(ClusterView view) => view.Desired.Cluster.Spec.Paused
        ? new Step.Wait("spec.paused is true, so the operator does not modify the cluster", RequeueIntervals.Long)
        : null;

    public static Step? InvalidSpec(ClusterView view) => FindProblems(view) is [var first, ..]
        ? new Step.Wait($"the spec is invalid: {first}", RequeueIntervals.Long)
        : null;

    /// <summary>Returns the spec's validation errors, including unsupported changes to an existing cluster.</summary>
    public static IReadOnlyList<string> FindProblems(ClusterView view) => view.Desired.Problems is { Count: > 0 } problems
        ? problems
        : [.. SpecValidator.ValidateChange(view.Desired, view.Observation)];
}
