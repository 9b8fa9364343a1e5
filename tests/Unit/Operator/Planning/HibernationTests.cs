// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Observation;
using Raft.Operator.Planning.Tests.Simulated;

namespace Raft.Operator.Planning.Tests;

public sealed class HibernationTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void Parks_and_wakes_the_same_members_without_a_warning(int replicas)
    {
        var run = Park(replicas);
        var (members, claims) = (run.Raft.Members.ToList(), run.Kubernetes.Claims.Values.ToList());
        Assert.Equal((Phases.Hibernated, "1"), (run.Cluster.Status.Phase, run.Cluster.Status.CurrentVersion));
        Assert.Equal("True", run.Cluster.Status.Condition(ConditionTypes.Ready).Status);

        run.Kubernetes.Now += TimeSpan.FromDays(200);
        run.Run(1);
        run.ChangeSpec(spec => spec.Hibernated = false);
        run.Settle();
        Assert.Equal(members, run.Raft.Members);
        Assert.Equal(claims, run.Kubernetes.Claims.Values);
        Assert.DoesNotContain(run.Events, one => one.IsWarning);
    }

    [Theory]
    [InlineData(true, "aws:///zone/instance", null, false)]
    [InlineData(true, null, "karpenter.sh/nodepool", false)]
    [InlineData(false, "aws:///zone/instance", "karpenter.sh/nodepool", true)]
    [InlineData(true, null, null, true)]
    [InlineData(true, "kind://docker/raft/worker", null, true)]
    [InlineData(true, "k3s://machine", null, true)]
    public void Local_volumes_on_nodes_of_an_autoscaler_are_parked_only_if_the_nodes_stay(
        bool isLocal, string? provider, string? label, bool parks)
    {
        var resource = TestResources.Cluster(configure: spec => (spec.Hibernated, spec.DisruptionBudget.Enabled) = (true, false));
        var cluster = new ObservationBuilder(resource)
            .WithVolume(1, volume => volume with { IsLocal = isLocal })
            .WithPod(1, pod => pod with { Node = "node", HasDisruptionChoice = true });
        var node = new NodeView("node", new Dictionary<string, string> { [label ?? "other"] = "value" }, []) { ProviderId = provider };

        var plan = cluster.Plan(seen => seen with { Nodes = [node] });

        Assert.Equal(parks, plan.Step is Step.Hibernate);
        Assert.Equal(parks, !plan.Status.Condition(ConditionTypes.Hibernated).Message!.Contains($"{Labels.NodesStay}=true"));
        resource.SetAnnotation(Labels.NodesStay, "true");
        Assert.IsType<Step.Hibernate>(cluster.Plan(seen => seen with { Nodes = [node] }).Step);
    }

    [Fact]
    public void Changes_wait_until_the_cluster_is_awake_and_an_upgrade_keeps_its_canary()
    {
        var run = Park(3);
        run.ChangeSpec(spec => (spec.Replicas, spec.Version, spec.Storage.StorageClassName) = (2, "2", "fast"));
        run.Run(60);
        Assert.DoesNotContain(run.Steps, step => step.Changes && step is not (Step.Hibernate or Step.UpdateObject));
        Assert.Equal(3, run.Kubernetes.Claims.Count);

        run.ChangeSpec(spec => spec.Hibernated = null);
        run.RunUntil(() => run.Raft.HasQuorum);
        Assert.All(run.Kubernetes.Pods.Values, pod => Assert.EndsWith(":1", pod.Image));
        run.Settle();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void Stalls_without_a_quorum_of_volumes(int replicas)
    {
        var run = Park(replicas);
        run.Kubernetes.Claims.Remove(0);
        run.Kubernetes.Claims.Remove(1);
        run.ChangeSpec(spec => spec.Hibernated = false);
        run.Run(120);
        Assert.Equal("True", run.Cluster.Status.Condition(ConditionTypes.Stalled).Status);
        Assert.Contains(run.Desired.Names.Claim(0), run.Cluster.Status.Condition(ConditionTypes.Stalled).Message);
        Assert.DoesNotContain(run.Steps, step => step is Step.InitializeMember);
    }

    [Fact]
    public void A_parked_cluster_without_volumes_is_stalled()
    {
        var run = Park(3);
        Assert.Equal("Unknown", run.Cluster.Status.Condition(ConditionTypes.QuorumAtRisk).Status);

        run.Kubernetes.Claims.Clear();
        run.Run(1);

        Assert.Equal("VolumesLost", run.Cluster.Status.Condition(ConditionTypes.Stalled).Reason);
    }

    [Fact]
    public void Reports_parking_once_the_pods_are_gone_and_waking_until_there_is_a_quorum()
    {
        var run = new OperatorSimulation(seed: 1, TestResources.Cluster());
        run.Settle();

        run.ChangeSpec(spec => spec.Hibernated = true);
        run.Run(1);
        run.RunUntil(() => run.Plan().Status.Condition(ConditionTypes.Hibernated).Status == "True");
        Assert.Empty(run.Kubernetes.Pods);

        run.Kubernetes.LacksVolumes = true;
        run.ChangeSpec(spec => (spec.Hibernated, spec.Version, spec.PriorityClassName) = (false, "2", "high"));
        run.Run(200);
        Assert.Equal(Phases.Waking, run.Cluster.Status.Phase);
        Assert.All(run.Kubernetes.Pods.Values, pod =>
            Assert.Equal(("raft-datastore:1", "high"), (pod.Image, pod.Template.Spec.PriorityClassName)));
    }

    [Fact]
    public void Users_and_quotas_rest_before_the_pods_stop()
    {
        var run = new OperatorSimulation(seed: 1, TestResources.Cluster());
        run.Settle();
        run.ChangeSpec(spec => spec.Hibernated = true);
        Assert.Equal(Phases.Hibernated, new Access.AccessScope(run.Cluster, [], []).Suspension?.Reason);
        Assert.Equal(Phases.Hibernated, Quotas.QuotaPlan.FindObstacle(run.Cluster)?.Reason);
    }

    [Fact]
    public void The_preview_of_waking_reaches_the_spec()
    {
        var run = Park(3);
        run.ChangeSpec(spec => (spec.Hibernated, spec.Version) = (false, "2"));
        var preview = Preview.PlanPreview.Create(run.Cluster, run.Observe(), run.Kubernetes.Now);
        Assert.Equal((null, 3), (preview.Obstacle, preview.Restarts));
    }

    [Fact]
    public void Replaces_one_lost_volume_of_three_after_waking()
    {
        var run = Park(3);
        run.Kubernetes.Claims.Remove(0);
        run.ChangeSpec(spec => spec.Hibernated = false);
        run.Settle();
        Assert.Single(run.Steps.OfType<Step.RemoveMember>());
    }

    private static OperatorSimulation Park(int replicas)
    {
        var run = new OperatorSimulation(seed: 1, TestResources.Cluster(replicas));
        run.Settle();
        run.Steps.Clear();
        run.ChangeSpec(spec => spec.Hibernated = true);
        run.Run(120);
        Assert.Empty(run.Kubernetes.Pods);
        return run;
    }
}
