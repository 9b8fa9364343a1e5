// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;
using k8s;
using Raft.Operator.Api;
using Raft.Operator.Planning.Observation;
using Raft.Operator.Planning.Reporting;

namespace Raft.Operator.Planning.Preview;

/// <param name="Action">The reason of the event that the operator publishes for the step.</param>
/// <param name="Tolerance">The number of further failures that the cluster survives during the step. Negative without a quorum.</param>
internal sealed record PreviewedStep(string Action, string Description, int Tolerance);

/// <summary>The steps that the planner takes if each of them succeeds.</summary>
/// <param name="Obstacle">Why the steps end before the cluster matches its spec, or null if they do not.</param>
internal sealed record PlanPreview(IReadOnlyList<PreviewedStep> Steps, int LowestTolerance, string? Obstacle)
{
    public const string InPlace = "InPlace";

    private const int StepsMax = 500;

    private static readonly ImmutableArray<Rule> KnownRules = [.. Planner.Rules.Where(rule => !rule.ReadsSecrets)];

    /// <summary>How the members move to new volumes: InPlace or WithTemporaryMember. Null if they do not.</summary>
    public string? Move { get; init; }

    /// <summary>Fields of the spec that have no effect now, and other consequences that no step shows. Null if there are none.</summary>
    public IReadOnlyList<string>? Notes { get; init; }

    public int Restarts => Steps.Count(step => step.Action == nameof(Step.DeletePod));

    public int LeadershipTransfers => Steps.Count(step => step.Action == nameof(Step.MoveLeader));

    /// <param name="cluster">The resource with its new spec and its current status. The status is overwritten.</param>
    /// <param name="objects">The Kubernetes objects. The members are taken from the status.</param>
    /// <param name="storeBytes">The size of the store, which decides whether smaller volumes suffice.</param>
    public static PlanPreview Create(RaftCluster cluster, ClusterObservation objects, DateTimeOffset now, long storeBytes = 0)
    {
        // The preview cannot read Secrets, so it assumes that those of the spec are accepted.
        cluster.Status.Secrets = null;
        var (desired, predicted) = (new DesiredState(cluster), new PredictedCluster(cluster, objects, now, storeBytes));
        var (steps, lowest) = (new List<PreviewedStep>(), predicted.GetTolerance());
        string? move = null;
        for (var round = 0; round < StepsMax; round++)
        {
            var plan = Planner.Plan(desired, predicted.Observe(), now, KnownRules);
            var isStatusNew = KubernetesJson.Serialize(cluster.Status) != KubernetesJson.Serialize(plan.Status);
            cluster.Status = plan.Status;
            var view = new ClusterView(desired, predicted.Observe(), now);
            move ??= view.Move.State switch { MoveState.InPlace => InPlace, MoveState.WithTemporary => "WithTemporaryMember", _ => null };
            if (plan.Step is Step.ScaleStatefulSet scale && scale.Replicas > objects.Pods.Length && LacksNodes(view, scale.Replicas))
            {
                return End(scale.Replicas > desired.Replicas
                    ? $"spec.placement leaves no node for the temporary member; add a node{VolumeMove.OfferInPlace(cluster)}"
                    : $"spec.placement leaves no node for member {scale.Replicas} of {desired.Replicas}; add nodes");
            }

            if (!plan.Step.Changes && isStatusNew)
                continue;
            if (plan.Status.Conditions!.FirstOrDefault(one => one.Reason == VolumeReport.TooSmall) is { } refusal && !plan.Step.Changes)
                return End(refusal.Message);
            if (!plan.Step.Changes)
            {
                var isFinished = plan.Step is Step.Nothing && plan.Status.Phase != Phases.Deleting;
                return End(isFinished ? FindUpgradeBlock(cluster) ?? RolloutReport.FindHold(cluster) : plan.Step.Reason);
            }

            var isPredictable = predicted.TryApply(plan.Step);
            steps.Add(new(plan.Step.EventReason, plan.Step.Reason, predicted.GetTolerance()));
            lowest = Math.Min(lowest, steps[^1].Tolerance);
            if (!isPredictable)
                break;
        }

        return End("further steps depend on the result of the last one");

        PlanPreview End(string? obstacle) => new(steps, lowest, obstacle) { Move = move, Notes = FindNotes(cluster) };
    }

    private static string? FindUpgradeBlock(RaftCluster cluster) =>
        Finding.Read(cluster.Status.Conditions, ConditionTypes.UpgradeBlocked) is { Status: true } block ? block.Message : null;

    private static List<string>? FindNotes(RaftCluster cluster)
    {
        var (ignored, sleep) = (Read(ConditionTypes.FieldIgnored), Read(ConditionTypes.Hibernated));
        string?[] notes =
        [
            ignored?.Status == true ? ignored.Message : null,
            sleep?.Reason == HibernationReport.Pending ? $"spec.hibernated has no effect yet: {sleep.Message}" : null,
            sleep?.Status == true && cluster.Status.Standby.IsStandby()
                ? $"the standby stops following; {StandbyReport.HistoryWarning}"
                : null,
            cluster.Spec.Auth?.Enabled is not null && cluster.Status.Standby.RejectsWrites()
                ? "spec.auth has no effect while the cluster rejects writes"
                : null,
        ];
        return notes.OfType<string>().ToList() is [_, ..] found ? found : null;

        Finding? Read(string type) => Finding.Read(cluster.Status.Conditions, type);
    }

    private static bool LacksNodes(ClusterView view, int pods) =>
        view is { Observation.Nodes: [_, ..] nodes, Desired.Cluster.Spec.Placement: { } placement }
        && placement.RequireSpread is not null && nodes.Count(node => node.Accepts(placement)) < pods;
}
