// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Planning.Preview;
using Raft.Operator.Planning.Reporting;
using Raft.Operator.Planning.Tests.Simulated;

namespace Raft.Operator.Planning.Tests;

/// <summary>Clusters below version 9. The image "old" supports version 8, "new" supports 10, and all others support 9.</summary>
public sealed class OldClusterTests
{
    private readonly OperatorSimulation _run = new(1, TestResources.Cluster(3, "1", spec => spec.DisruptionBudget.Enabled = false));

    private RaftClusterStatus Status => _run.Cluster.Status;

    private string Versions => string.Join(' ', _run.Kubernetes.Pods.Values.Select(pod => ImageName.VersionOf(pod.Image)).Order());

    [Theory]
    [InlineData("1", true, false, "1, remove spec.updates.holdClusterVersion")]
    [InlineData("1", false, true, "1, remove spec.updates.hold")]
    [InlineData("old", false, false, "0.8.0")]
    [InlineData("old", true, false, "0.8.0, remove spec.updates.holdClusterVersion")]
    public void An_upgrade_changes_nothing_and_succeeds_after_the_advice(string image, bool holdsVersion, bool holds, string advice)
    {
        Create(spec => (spec.Version, spec.Updates.HoldClusterVersion, spec.Updates.Hold) = (image, holdsVersion, holds));

        Change(spec => (spec.Version, spec.Updates.BackupStoreRef) = ("new", new() { Name = "bucket" }));

        var message = AssertBlocked($"{image} {image} {image}");
        Assert.Contains($"version 9 with release 0.8.0; set spec.version to {advice}, wait until status.clusterVersion is 9", message);
        Assert.Equal(UpgradeReport.ClusterVersionTooOld, Status.Condition(ConditionTypes.Stalled).Reason);
        Assert.DoesNotContain(_run.Steps, step => step.Changes);

        Change(spec => (spec.Version, spec.Updates) = (advice.Split(',')[0], new()));
        Assert.Equal(9, Status.ClusterVersion);

        Change(spec => spec.Version = "new");
        Assert.Equal(("new new new", 10), (Versions, Status.ClusterVersion));
    }

    [Fact]
    public void The_upgrade_begins_once_the_end_of_the_hold_has_raised_the_version()
    {
        Create(spec => spec.Updates.HoldClusterVersion = true);
        Change(spec => spec.Version = "new");

        Change(spec => spec.Updates.HoldClusterVersion = null);

        Assert.Equal(9, Assert.IsType<UpgradeStep.RaiseClusterVersion>(_run.Steps.First(step => step.Changes)).Version);
        Assert.Equal(("new new new", 10), (Versions, Status.ClusterVersion));
    }

    [Theory]
    [InlineData("old")]
    [InlineData("new")]
    public void Other_settings_roll_out_with_the_present_image(string version)
    {
        Create(spec => spec.Version = "old");

        Change(spec => (spec.Version, spec.PriorityClassName) = (version, "high"));

        Assert.Equal("old old old", Versions);
        Assert.All(_run.Kubernetes.Pods.Values, pod => Assert.Equal("high", pod.Template.Spec.PriorityClassName));
    }

    [Fact]
    public void Members_that_are_replaced_added_or_woken_get_the_present_image()
    {
        Create(spec => spec.Version = "old");
        Change(spec => spec.Version = "new");

        _run.Inject(VolumeFault.DataDamaged, 1);
        Change(spec => spec.Replicas = 5);
        Change(spec => spec.Hibernated = true);
        Assert.Contains("remove spec.hibernated", Status.Condition(ConditionTypes.UpgradeBlocked).Message);
        Change(spec => spec.Hibernated = false);

        AssertBlocked("old old old old old");
        Assert.Equal(5, _run.Raft.Voters.Count(_run.Raft.IsRunning));
    }

    [Theory]
    [InlineData("0.8.0")]
    [InlineData("0.8.0@sha256:ab")]
    public void A_held_cluster_moves_to_the_last_release_and_to_no_other(string version)
    {
        Create(spec => (spec.Version, spec.Updates.HoldClusterVersion) = ("old", true));

        Change(spec => spec.Version = version);
        Assert.Equal(($"{version} {version} {version}", false), (Versions, Status.Upgrade!.RollbackPossible));

        Change(spec => spec.Version = "new");
        AssertBlocked($"{version} {version} {version}");

        Change(spec => spec.Version = "old");
        AssertBlocked($"{version} {version} {version}");
    }

    [Fact]
    public void A_move_to_the_last_release_that_has_passed_its_canary_ends_before_the_next_upgrade()
    {
        Create(spec => spec.Version = "old");
        _run.ChangeSpec(spec => spec.Version = "0.8.0");
        _run.RunUntil(() => Status.Upgrade?.State == UpgradeStates.Rolling);

        _run.ChangeSpec(spec => spec.Version = "new");
        _run.RunUntil(() => Status.ClusterVersion == 9);
        Assert.Equal("0.8.0 0.8.0 0.8.0", Versions);

        _run.Settle();
        Assert.Equal("new new new", Versions);
    }

    [Fact]
    public void A_canary_that_an_earlier_operator_has_started_returns_to_the_present_image()
    {
        Create(spec => spec.Updates.HoldClusterVersion = true);
        _run.Raft.ClusterVersion = 9;
        _run.ChangeSpec(spec => spec.Version = "bad");
        _run.RunUntil(() => Versions == "1 1 bad");

        _run.Raft.ClusterVersion = 2;
        _run.Run(200);

        AssertBlocked("1 1 1");
    }

    [Fact]
    public void Members_of_a_later_release_are_not_sent_back()
    {
        Create(spec => (spec.Version, spec.Updates.HoldClusterVersion) = ("new", true));

        Change(spec => spec.Version = "2");

        Assert.Equal("2 2 2", Versions);
    }

    [Fact]
    public void The_block_hides_no_unhealthy_member()
    {
        var observed = new ObservationBuilder(_run.Cluster)
            .WithReports(report => report with { ClusterVersion = 8, MaxClusterVersion = 8 })
            .WithUnreachableMember(2);
        observed.Cluster.Spec.Version = "new";

        var status = Planner.Plan(new(observed.Cluster), observed.Build(), observed.Now).Status;

        var reasons = Remedies.FindProblems(status).Select(problem => problem.Reason);
        Assert.Equal([UpgradeReport.ClusterVersionTooOld, ConditionReport.MemberUnhealthy], reasons);
    }

    [Fact]
    public void A_plan_ends_at_the_block()
    {
        Create(spec => spec.Version = "old");
        _run.ChangeSpec(spec => spec.Version = "new");

        var preview = PlanPreview.Create(_run.Cluster, _run.Observe(), _run.Kubernetes.Now);

        Assert.Empty(preview.Steps);
        Assert.Contains("must first reach cluster version 9", preview.Obstacle);
    }

    /// <summary>The releases up to 0.8.0 start a cluster at version 2.</summary>
    private void Create(Action<RaftClusterSpec> configure)
    {
        _run.Raft.ClusterVersion = 2;
        _run.ChangeSpec(configure);
        _run.Settle();
    }

    private void Change(Action<RaftClusterSpec> change)
    {
        _run.Steps.Clear();
        _run.ChangeSpec(change);
        _run.Run(200);
    }

    private string? AssertBlocked(string versions)
    {
        var condition = Status.Condition(ConditionTypes.UpgradeBlocked);
        Assert.Equal(("True", UpgradeReport.ClusterVersionTooOld, versions), (condition.Status, condition.Reason, Versions));
        Assert.Equal("True", Status.Condition(ConditionTypes.Available).Status);
        return condition.Message;
    }
}
