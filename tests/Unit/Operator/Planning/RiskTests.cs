// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Objects;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Tests;

/// <summary>Clusters whose members are healthy, but which are not safe.</summary>
public sealed class RiskTests
{
    /// <param name="nodes">The node of each member.</param>
    /// <param name="zones">The zone of each node.</param>
    [Theory]
    [InlineData("012", "aaa", "Spread")]
    [InlineData("012", "abc", "Spread")]
    [InlineData("00112", "abc", "Spread")]
    [InlineData("011", "aaa", "MajorityOnOneNode")]
    [InlineData("0012", "aaa", "MajorityOnOneNode")]
    [InlineData("012", "aab", "MajorityInOneZone")]
    [InlineData("012", "aaab", "MajorityInOneZone")]
    [InlineData("0", "abc", "TooFewMembers")]
    public void Reports_a_node_or_zone_whose_loss_would_cost_the_quorum(string nodes, string zones, string reason)
    {
        var plan = Plan(Placed(nodes, rebalance: false), zones);

        Assert.Equal(reason, plan.Status.Condition(ConditionTypes.QuorumAtRisk).Reason);
        Assert.IsType<Step.Nothing>(plan.Step);
    }

    [Theory]
    [InlineData("001", "aaa", "store-1")]
    [InlineData("012", "abbc", "store-2")]
    [InlineData("001", "aa", null)]
    [InlineData("012", "aabb", null)]
    [InlineData("001", "aaA", null)]
    public void Rebalancing_restarts_a_follower_only_if_there_is_a_better_place(string nodes, string zones, string? pod) =>
        Assert.Equal(pod, (Plan(Placed(nodes, rebalance: true), zones).Step as Step.DeletePod)?.Name);

    [Fact]
    public void A_member_that_cannot_move_is_not_restarted_again_for_hours()
    {
        var cluster = Placed("001", rebalance: true);
        Assert.IsType<Step.DeletePod>(Plan(cluster, "aaa").Step);
        cluster.WithPod(1, pod => pod with { CreatedAt = cluster.Now });

        cluster.Now += TimeSpan.FromHours(5);
        Assert.IsType<Step.Nothing>(Plan(cluster, "aaa").Step);
        cluster.Now += TimeSpan.FromHours(2);
        Assert.IsType<Step.DeletePod>(Plan(cluster, "aaa").Step);
    }

    [Fact]
    public void Required_spreading_becomes_hard_scheduling_rules()
    {
        var pod = Pod(spec => spec.Placement = new() { RequireSpread = PlacementSpec.Zones });

        Assert.Equal(PodPlacement.HostLabel, Assert.Single(pod.Affinity.PodAntiAffinity.RequiredDuringSchedulingIgnoredDuringExecution).TopologyKey);
        Assert.Equal("DoNotSchedule", pod.TopologySpreadConstraints.Single(each => each.TopologyKey == PodPlacement.ZoneLabel).WhenUnsatisfiable);
    }

    [Fact]
    public void A_cluster_that_requires_zones_reports_that_it_has_only_one()
    {
        var cluster = Placed("012", rebalance: true, PlacementSpec.Zones);

        var plan = Plan(cluster, "aaa");

        Assert.Contains("add nodes in two other zones", plan.Status.Condition(ConditionTypes.QuorumAtRisk).Message);
        Assert.IsType<Step.Nothing>(plan.Step);
    }

    [Fact]
    public void The_template_asks_for_quota_compaction_only_if_the_user_has_not_chosen()
    {
        Assert.True(CompactsForQuota(_ => { }));
        Assert.False(CompactsForQuota(spec => spec.Compaction = new() { KeepAll = true }));
        Assert.False(CompactsForQuota(spec => spec.Compaction = new() { Retention = "1h" }));
        Assert.False(CompactsForQuota(spec =>
            spec.ServerOptions = new() { ExtraFlags = new Dictionary<string, string> { ["auto-compaction-retention"] = "0" } }));

        static bool CompactsForQuota(Action<RaftClusterSpec> configure) =>
            Pod(configure).Containers[0].Env.Any(variable => variable is { Name: "RAFT_QUOTA_COMPACTION", Value: "true" });
    }

    [Fact]
    public void A_quota_compaction_causes_one_event_and_history_that_it_can_free_causes_no_warning()
    {
        var cluster = Placed("012", rebalance: false).WithReports(status =>
            status with { StoreBytes = 95, QuotaUsedBytes = 10, QuotaBytes = 100, QuotaCompactedAt = TestResources.Start.UtcDateTime });

        var status = cluster.Plan().Status;

        Assert.Contains("standby", Assert.Single(Reporting.EventReport.Compare(cluster.Cluster.Status, status)).Message);
        Assert.Empty(Reporting.EventReport.Compare(status, status));
        Assert.DoesNotContain(status.Conditions!, condition => condition.Type == ConditionTypes.NearQuota);
    }

    [Fact]
    public void A_retention_becomes_flags()
    {
        Assert.Empty(Flags(null));
        Assert.Contains("--auto-compaction-retention=0", Flags(new() { KeepAll = true }));
        Assert.Contains("--auto-compaction-retention=168h", Flags(new() { Retention = "7d" }));
        Assert.Equal(["--auto-compaction-mode=periodic", "--auto-compaction-retention=1h"], Flags(new() { Retention = "1h" }));
        Assert.Equal(["--auto-compaction-mode=revision", "--auto-compaction-retention=500"], Flags(new() { Revisions = 500 }));

        static IEnumerable<string> Flags(CompactionSpec? compaction) =>
            Pod(spec => spec.Compaction = compaction).Containers[0].Args.Where(flag => flag.Contains("compaction", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(70, null)]
    [InlineData(71, "HistoryNotCompacted")]
    public void Warns_before_the_history_fills_the_quota(int percent, string? reason)
    {
        var plan = Placed("012", rebalance: false).WithReports(status => status with { StoreBytes = percent, QuotaBytes = 100 }).Plan();

        Assert.Equal(reason, plan.Status.Conditions!.SingleOrDefault(each => each.Type == ConditionTypes.NearQuota)?.Reason);
    }

    [Theory]
    [InlineData("store", "b0", "NotRestored")]
    [InlineData("store", "c1", null)]
    [InlineData("other", "b0", null)]
    [InlineData("store", "b0", null, true)]
    public void A_new_cluster_warns_about_earlier_backups_under_its_name(string name, string id, string? reason, bool isRetained = false)
    {
        var store = new RaftBackupStore
        {
            Metadata = new() { Name = "bucket" },
            Status = new() { Clusters = [new() { Namespace = "space", Name = name, ClusterId = id }] },
        };

        var cluster = Placed("012", rebalance: false);
        cluster.Cluster.Metadata.CreationTimestamp = TestResources.Start.UtcDateTime;
        cluster.WithVolume(0, volume => volume with { CreatedAt = TestResources.Start.AddMinutes(isRetained ? -1 : 0) });

        var plan = cluster.Plan(seen => seen with { Backups = new([], []) { Stores = [store] } });

        Assert.Equal(reason, plan.Status.Conditions!.SingleOrDefault(each => each.Type == ConditionTypes.EarlierBackups)?.Reason);
    }

    [Fact]
    public void A_member_without_an_fsGroup_can_read_its_certificates()
    {
        var volumes = Pod(spec => (spec.Tls.Enabled, spec.SecurityContext) = (true, new())).Volumes;

        Assert.Equal([0b100_100_100, 0b100_100_100], volumes.Select(volume => volume.Secret.DefaultMode));
    }

    private static V1PodSpec Pod(Action<RaftClusterSpec> configure) => new DesiredState(TestResources.Cluster(configure: configure)).Template.Spec;

    private static ObservationBuilder Placed(string nodes, bool rebalance, string? spread = null)
    {
        var cluster = new ObservationBuilder(TestResources.Cluster(nodes.Length, configure: spec =>
            (spec.Placement, spec.DisruptionBudget.Enabled) = (new() { Rebalance = rebalance, RequireSpread = spread }, false)));
        foreach (var (ordinal, node) in nodes.Index())
            cluster.WithPod(ordinal, pod => pod with { Node = $"node-{node}" });
        return cluster;
    }

    /// <summary>Plans twice, because rebalancing starts from the recorded condition. A capital letter marks a cordoned node.</summary>
    private static Plan Plan(ObservationBuilder cluster, string zones)
    {
        var nodes = zones.Select((zone, index) => new NodeView(
            $"node-{index}", new Dictionary<string, string> { [PodPlacement.ZoneLabel] = $"{char.ToLowerInvariant(zone)}" },
            char.IsUpper(zone) ? [new() { Key = "node.kubernetes.io/unschedulable", Effect = "NoSchedule" }] : []));
        Once();
        return Once();

        Plan Once()
        {
            var plan = cluster.Plan(seen => seen with { Nodes = [.. nodes] });
            (cluster.Cluster.Status.Conditions, cluster.Cluster.Status.RebalancedAt) = (plan.Status.Conditions, plan.Status.RebalancedAt);
            return plan;
        }
    }
}
