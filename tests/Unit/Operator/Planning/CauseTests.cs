// SPDX-License-Identifier: Apache-2.0

using k8s;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Observation;
using Raft.Operator.Planning.Tests.Simulated;

namespace Raft.Operator.Planning.Tests;

/// <summary>The status names the cause of a problem, and a corrected spec ends it.</summary>
public sealed class CauseTests
{
    [Theory]
    [InlineData("OOMKilled", 137, null, "OOMKilled; raise spec.resources.limits.memory")]
    [InlineData("Error", 64, "unknown flag --tpyo\n", "unknown flag --tpyo")]
    [InlineData("Error", 65, "t info: starting\nt crit: the certificate has expired\nt info: stopped", "(t crit: the certificate has expired)")]
    public void A_crashing_member_is_not_a_lost_quorum(string reason, int code, string? log, string expected)
    {
        var container = new V1ContainerStatus { LastState = new() { Terminated = new() { Reason = reason, ExitCode = code, Message = log } } };
        var explanation = PodTrouble.Describe(new V1Pod { Metadata = new() }, container, "CrashLoopBackOff");

        var status = Silent().WithPod(0, pod => pod with { Explanation = explanation, ExitCode = code }).Plan().Status;

        AssertCondition(status, ConditionTypes.QuorumLost, "False", "PodTrouble", expected);
        Assert.Contains(expected, status.Condition(ConditionTypes.Degraded).Message);
        Assert.Null(status.Recovery);
    }

    [Fact]
    public void Passes_on_why_a_pod_cannot_be_created()
    {
        var plan = Silent().WithPod(0, _ => null).Plan(seen => seen with { Warnings = seen.Warnings.Add(0, "exceeded quota") });

        AssertCondition(plan.Status, ConditionTypes.QuorumLost, "False", "PodTrouble", "exceeded quota");
    }

    [Fact]
    public void Passes_on_why_a_pod_cannot_be_scheduled()
    {
        var pod = new V1Pod { Status = new() { Conditions = [new() { Type = "PodScheduled", Status = "False", Message = "Insufficient cpu" }] } };

        Assert.StartsWith("Unschedulable (Insufficient cpu); add a node", PodTrouble.Describe(pod, null, "Unschedulable"));
    }

    [Theory]
    [InlineData(true, "1 node(s) were unschedulable, 2 node(s) had volume node affinity conflict", "waits for its cordoned node")]
    [InlineData(true, "1 node(s) were unschedulable, 1 Insufficient cpu", "add a node")]
    [InlineData(false, "3 node(s) were unschedulable", "add a node")]
    public void A_member_with_a_local_volume_waits_for_its_cordoned_node(bool isLocal, string refusal, string advice)
    {
        var cluster = new ObservationBuilder(TestResources.Cluster(configure: spec => spec.DisruptionBudget.Enabled = false));
        cluster.WithVolume(2, volume => volume with { IsLocal = isLocal });
        cluster.Cluster.Status = cluster.Plan().Status;
        var node = cluster.Cluster.Status.Members![2].Node;
        var unscheduled = new V1PodCondition { Type = "PodScheduled", Status = "False", Reason = "Unschedulable", Message = refusal };
        var pending = new V1Pod { Metadata = new() { Name = "store-2", Uid = "new" }, Status = new() { Conditions = [unscheduled] } };

        var status = cluster.WithUnreachableMember(2).WithPod(2, pod =>
            PodView.From(pending, ClusterNames.Of(cluster.Cluster))! with { TemplateHash = pod.TemplateHash }).Plan().Status;

        AssertCondition(status, ConditionTypes.Degraded, "True", "PodTrouble", advice);
        Assert.Equal((isLocal ? node : null, 0), (status.Members![2].Node, status.FaultTolerance));
    }

    [Fact]
    public void Ready_pods_that_the_operator_cannot_reach_are_not_a_lost_quorum()
    {
        var status = Silent().WithPod(0, pod => pod with { Ready = true }).Plan().Status;

        AssertCondition(status, ConditionTypes.QuorumLost, "Unknown", "CannotObserve", "network policies");
        Assert.Null(status.Recovery);
        Assert.Equal("True", Silent().Plan().Status.Condition(ConditionTypes.QuorumLost).Status);
    }

    [Fact]
    public void Names_the_PVC_that_an_earlier_cluster_left_with_a_wrong_storage_class()
    {
        var cluster = Silent().WithPod(0, pod => pod with { Node = null, Ip = null, Problem = "Unschedulable" }).WithVolume(
            0, volume => volume with { Capacity = null, MemberId = null, ClusterId = null, ClusterUid = "earlier", StorageClass = "standrad" });
        cluster.Cluster.Status = new();

        Assert.Contains("'standrad' is wrong, delete the PVC", cluster.Plan().Step.Reason);
    }

    [Fact]
    public void An_empty_value_that_the_API_server_omits_is_no_difference()
    {
        var cluster = new ObservationBuilder(TestResources.Cluster(configure: spec =>
            (spec.Placement, spec.DisruptionBudget.Enabled) = (new() { Tolerations = [new() { Key = "a", Value = "" }] }, false)));
        cluster.StatefulSet = KubernetesJson.Deserialize<V1StatefulSet>(KubernetesJson.Serialize(cluster.StatefulSet));
        cluster.StatefulSet.Spec.Template.Spec.Tolerations[0].Value = null;

        cluster.PlanStep<Step.Nothing>();
    }

    [Fact]
    public void A_member_keeps_its_volume_while_the_StatefulSet_cannot_be_scaled_out_again()
    {
        var run = new OperatorSimulation(1, TestResources.Cluster());
        run.Settle();
        (run.IsBroken, run.StepError) = (step => step is Step.ScaleStatefulSet, "forbidden");
        run.Kubernetes.StatefulSet!.Spec.Replicas = 2;
        run.Run(seconds: 60);

        Assert.DoesNotContain(run.Steps, step => step is Step.DeleteVolumeClaim);
    }

    [Fact]
    public void A_cluster_whose_StatefulSet_is_rejected_stalls_with_the_cause()
    {
        var run = new OperatorSimulation(1, TestResources.Cluster())
        {
            IsBroken = step => step is Step.CreateObject { Target: k8s.Models.V1StatefulSet },
            StepError = "invalid template",
        };
        run.Run(seconds: 200);

        AssertCondition(run.Cluster.Status, ConditionTypes.Stalled, "True", "Rejected", "invalid template");
    }

    [Fact]
    public void Reports_a_rejected_volume_expansion()
    {
        var run = new OperatorSimulation(1, TestResources.Cluster()) { IsBroken = step => step is Step.ResizeVolume, StepError = "over quota" };
        run.Settle();
        run.ChangeSpec(spec => spec.Storage.Size = "100Gi");
        run.Run(seconds: 30);

        AssertCondition(run.Cluster.Status, ConditionTypes.StorageResized, "False", "ExpansionRejected", "over quota");
    }

    [Fact]
    public void A_cluster_recreated_with_too_few_replicas_starts_a_pod_for_each_volume()
    {
        var cluster = Silent().WithStatus(0, knowsLeader: false);
        foreach (var ordinal in new[] { 1, 2 })
            cluster.WithVolume(ordinal, volume => volume with { ClusterId = ObservationBuilder.ClusterId, MemberId = ObservationBuilder.Id(ordinal) });

        Assert.Equal(3, cluster.PlanStep<Step.ScaleStatefulSet>().Replicas);
    }

    /// <summary>A single member that has not responded for an hour.</summary>
    private static ObservationBuilder Silent()
    {
        var cluster = new ObservationBuilder(TestResources.Cluster(1, configure: spec => spec.DisruptionBudget.Enabled = false));
        cluster.Cluster.Status.QuorumMissingSince = TestResources.Start.UtcDateTime;
        return cluster.WithUnreachableMember(0).WithUnknownMemberList();
    }

    private static void AssertCondition(RaftClusterStatus status, string type, string value, string reason, string message)
    {
        Assert.Equal((value, reason), (status.Condition(type).Status, status.Condition(type).Reason));
        Assert.Contains(message, status.Condition(type).Message);
    }
}
