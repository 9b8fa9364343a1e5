// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Objects;
using Raft.Operator.Planning.Reporting;
using Raft.Operator.Planning.Tests.Simulated;

namespace Raft.Operator.Planning.Tests;

public sealed class SpreadTests
{
    /// <param name="zones">One letter per node, or a dash for a node without the label.</param>
    /// <param name="expectedZones">The number of zones with a member. A node without the label counts as a zone.</param>
    [Theory]
    [InlineData("---", 3)]
    [InlineData("a--", 3)]
    [InlineData("aa-", 2)]
    [InlineData("-ab", 3)]
    [InlineData("aaa", 1)]
    [InlineData("aabbcc", 3)]
    public void Members_get_a_node_each_although_one_node_has_more_free_resources(string zones, int expectedZones)
    {
        for (var seed = 0; seed < zones.Length; seed++)
        {
            var run = new OperatorSimulation(seed, TestResources.Cluster());
            run.Kubernetes.Scheduler.Nodes.AddRange(zones.Select((zone, number) =>
                new WorkerNode($"node-{number}", zone == '-' ? null : $"{zone}") { FreePercent = number == seed ? 90 : 50 }));

            run.Settle();

            var nodes = run.Kubernetes.Pods.Values.Select(pod => pod.Node!).ToList();
            Assert.Equal((3, expectedZones), (nodes.Distinct().Count(), nodes.DistinctBy(node => node.Zone ?? node.Name).Count()));
        }
    }

    [Fact]
    public void The_cluster_of_an_earlier_operator_gets_the_new_rules_with_its_next_update()
    {
        var builder = ObserveEarlierTemplate();
        Assert.IsType<Step.Nothing>(builder.Plan().Step);

        builder.Cluster.Spec.PriorityClassName = "high";
        var step = Planner.Plan(new(builder.Cluster), builder.Build(), builder.Now).Step;

        AssertHasPreference(Assert.IsType<Step.UpdateObject>(step));
    }

    [Fact]
    public void A_crowded_cluster_gets_the_new_rules_without_a_restart_and_is_told_how_to_leave_a_local_volume()
    {
        var builder = ObserveEarlierTemplate().WithPod(1, pod => pod with { Node = "node-0" });

        var plan = builder.Plan();

        var template = AssertHasPreference(Assert.IsType<Step.UpdateObject>(plan.Step));
        Assert.Equal(builder.CurrentHash, TemplateHash.Of(template));
        Assert.Contains(
            $"kubectl raft replace {builder.Names.Pod(1)}", Finding.Read(plan.Status.Conditions, ConditionTypes.QuorumAtRisk)!.Message);
    }

    private static V1PodTemplateSpec AssertHasPreference(Step.UpdateObject update)
    {
        var template = Assert.IsType<V1StatefulSet>(update.Target).Spec.Template;
        Assert.Equal(PodPlacement.HostLabel, Assert.Single(template.Spec.TopologySpreadConstraints).TopologyKey);
        Assert.Equal(2, template.Spec.Affinity.PodAntiAffinity.PreferredDuringSchedulingIgnoredDuringExecution.Count);
        return template;
    }

    private static ObservationBuilder ObserveEarlierTemplate()
    {
        var builder = new ObservationBuilder(TestResources.Cluster(configure: spec => spec.DisruptionBudget.Enabled = false));
        var template = builder.StatefulSet!.Spec.Template;
        builder.StatefulSet.Spec.Template = template with
        {
            Spec = template.Spec with { Affinity = null, TopologySpreadConstraints = PodPlacement.Spread(builder.Cluster) },
        };
        return builder;
    }
}
