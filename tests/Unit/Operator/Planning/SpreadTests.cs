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
    public void A_StatefulSet_with_other_rules_and_probes_is_corrected_without_a_restart()
    {
        var builder = Observe();
        var template = builder.StatefulSet!.Spec.Template;
        var server = template.Spec.Containers[0];
        var probe = server.ReadinessProbe with { HttpGet = server.ReadinessProbe.HttpGet with { Path = "/readyz/follows_leader" } };
        builder.StatefulSet.Spec.Template = template with
        {
            Spec = template.Spec with
            {
                Affinity = null,
                TopologySpreadConstraints = PodPlacement.Spread(builder.Cluster),
                Containers = [server with { ReadinessProbe = probe }],
            },
        };

        var corrected = AssertHasPreference(builder.PlanStep<Step.UpdateObject>());
        builder.StatefulSet.Spec.Template = corrected;

        Assert.Equal("/readyz/follows_leader?voter", corrected.Spec.Containers[0].ReadinessProbe.HttpGet.Path);
        builder.PlanStep<Step.Nothing>();
    }

    [Fact]
    public void A_crowded_cluster_is_told_how_to_leave_a_local_volume()
    {
        var builder = Observe().WithPod(1, pod => pod with { Node = "node-0" });

        var risk = Finding.Read(builder.Plan().Status.Conditions, ConditionTypes.QuorumAtRisk)!;

        Assert.Contains($"kubectl raft replace {builder.Names.Pod(1)}", risk.Message);
    }

    private static V1PodTemplateSpec AssertHasPreference(Step.UpdateObject update)
    {
        var template = Assert.IsType<V1StatefulSet>(update.Target).Spec.Template;
        Assert.Equal(PodPlacement.HostLabel, Assert.Single(template.Spec.TopologySpreadConstraints).TopologyKey);
        Assert.Equal(2, template.Spec.Affinity.PodAntiAffinity.PreferredDuringSchedulingIgnoredDuringExecution.Count);
        return template;
    }

    private static ObservationBuilder Observe() => new(TestResources.Cluster(configure: spec => spec.DisruptionBudget.Enabled = false));
}
