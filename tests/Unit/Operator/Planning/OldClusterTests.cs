// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Planning.Preview;
using Raft.Operator.Planning.Reporting;
using Raft.Operator.Planning.Tests.Simulated;

namespace Raft.Operator.Planning.Tests;

/// <summary>
/// Clusters below version 10. The image "ancient" supports version 8, "previous" is release 0.9.0 under another tag, and "1" is this
/// release.
/// </summary>
public sealed class OldClusterTests
{
    private readonly OperatorSimulation _run = new(1, TestResources.Cluster(3, "1", spec => spec.DisruptionBudget.Enabled = false));

    private RaftClusterStatus Status => _run.Cluster.Status;

    private string Versions => string.Join(' ', _run.Kubernetes.Pods.Values.Select(pod => ImageName.VersionOf(pod.Image)).Order());

    [Theory]
    [InlineData("previous", true, false, "previous, remove spec.updates.holdClusterVersion")]
    [InlineData("previous", false, true, "previous, remove spec.updates.hold")]
    [InlineData("0.8.0", false, false, "0.9.0")]
    public void An_upgrade_changes_nothing_and_succeeds_after_the_advice(string image, bool holdsVersion, bool holds, string advice)
    {
        Create(spec => (spec.Version, spec.Updates.HoldClusterVersion, spec.Updates.Hold) = (image, holdsVersion, holds));

        Change(spec => (spec.Version, spec.Updates.BackupStoreRef) = ("1", new() { Name = "bucket" }));

        var message = AssertBlocked($"{image} {image} {image}");
        Assert.Contains($"version 10 with release 0.9.0; set spec.version to {advice}, wait until status.clusterVersion is 10", message);
        Assert.Equal(UpgradeReport.ClusterVersionTooOld, Status.Condition(ConditionTypes.Stalled).Reason);
        Assert.DoesNotContain(_run.Steps, step => step.Changes);

        Change(spec => (spec.Version, spec.Updates) = (advice.Split(',')[0], new()));
        Assert.Equal(10, Status.ClusterVersion);

        Change(spec => spec.Version = "1");
        Assert.Equal(("1 1 1", 10), (Versions, Status.ClusterVersion));
    }

    [Fact]
    public void A_cluster_below_version_9_passes_through_both_releases()
    {
        Create(spec => spec.Version = "ancient");

        Change(spec => spec.Version = "0.9.0");
        Assert.Contains("version 9 with release 0.8.0; set spec.version to 0.8.0", AssertBlocked("ancient ancient ancient"));

        foreach (var (image, version) in new[] { ("0.8.0", 9), ("0.9.0", 10), ("1", 10) })
        {
            Change(spec => spec.Version = image);
            Assert.Equal(($"{image} {image} {image}", version), (Versions, Status.ClusterVersion));
        }
    }

    [Fact]
    public void Creates_a_cluster_of_the_previous_release_and_raises_it()
    {
        Create(spec => spec.Version = "previous");

        Assert.Equal(10, Assert.Single(_run.Steps.OfType<UpgradeStep.RaiseClusterVersion>()).Version);
        Assert.Equal(("previous previous previous", 10), (Versions, Status.ClusterVersion));
        Assert.DoesNotContain(Status.Conditions!, condition => condition.Type == ConditionTypes.UpgradeBlocked);
    }

    [Fact]
    public void An_upgrade_from_the_previous_release_can_be_rolled_back()
    {
        Create(spec => spec.Version = "previous");
        Change(spec => spec.Version = "1");
        Assert.Equal(("1 1 1", true), (Versions, Status.Upgrade!.RollbackPossible));

        Change(spec => spec.Version = "previous");

        Assert.Equal("previous previous previous", Versions);
    }

    [Fact]
    public void The_upgrade_begins_once_the_end_of_the_hold_has_raised_the_version()
    {
        Create(spec => (spec.Version, spec.Updates.HoldClusterVersion) = ("previous", true));
        Change(spec => spec.Version = "1");

        Change(spec => spec.Updates.HoldClusterVersion = null);

        Assert.Equal(10, Assert.IsType<UpgradeStep.RaiseClusterVersion>(_run.Steps.First(step => step.Changes)).Version);
        Assert.Equal(("1 1 1", 10), (Versions, Status.ClusterVersion));
    }

    [Theory]
    [InlineData("0.8.0")]
    [InlineData("1")]
    public void Other_settings_roll_out_with_the_present_image(string version)
    {
        Create(spec => spec.Version = "0.8.0");

        Change(spec => (spec.Version, spec.PriorityClassName) = (version, "high"));

        Assert.Equal("0.8.0 0.8.0 0.8.0", Versions);
        Assert.All(_run.Kubernetes.Pods.Values, pod => Assert.Equal("high", pod.Template.Spec.PriorityClassName));
    }

    [Fact]
    public void Members_that_are_replaced_added_or_woken_get_the_present_image()
    {
        Create(spec => spec.Version = "0.8.0");
        Change(spec => spec.Version = "1");

        _run.Inject(VolumeFault.DataDamaged, 1);
        Change(spec => spec.Replicas = 5);
        Change(spec => spec.Hibernated = true);
        Assert.Contains("remove spec.hibernated", Status.Condition(ConditionTypes.UpgradeBlocked).Message);
        Change(spec => spec.Hibernated = false);

        AssertBlocked("0.8.0 0.8.0 0.8.0 0.8.0 0.8.0");
        Assert.Equal(5, _run.Raft.Voters.Count(_run.Raft.IsRunning));
    }

    [Theory]
    [InlineData("0.9.0")]
    [InlineData("0.9.0@sha256:ab")]
    public void A_held_cluster_moves_to_the_previous_release_and_to_no_other(string version)
    {
        Create(spec => spec.Version = "0.8.0");

        Change(spec => (spec.Version, spec.Updates.HoldClusterVersion) = (version, true));
        Assert.Equal(($"{version} {version} {version}", false), (Versions, Status.Upgrade!.RollbackPossible));

        Change(spec => spec.Version = "1");
        AssertBlocked($"{version} {version} {version}");

        Change(spec => spec.Version = "0.8.0");
        AssertBlocked($"{version} {version} {version}");
    }

    [Fact]
    public void A_move_to_the_previous_release_that_has_passed_its_canary_ends_before_the_next_upgrade()
    {
        Create(spec => spec.Version = "0.8.0");
        _run.ChangeSpec(spec => spec.Version = "0.9.0");
        _run.RunUntil(() => Status.Upgrade?.State == UpgradeStates.Rolling);

        _run.ChangeSpec(spec => spec.Version = "1");
        _run.RunUntil(() => Status.ClusterVersion == 10);
        Assert.Equal("0.9.0 0.9.0 0.9.0", Versions);

        _run.Settle();
        Assert.Equal("1 1 1", Versions);
    }

    [Fact]
    public void A_canary_that_an_earlier_operator_has_started_returns_to_the_present_image()
    {
        Create(spec => (spec.Version, spec.Updates.HoldClusterVersion) = ("previous", true));
        _run.Raft.ClusterVersion = 10;
        _run.Run(30);
        _run.ChangeSpec(spec => spec.Version = "bad");
        _run.RunUntil(() => Versions == "bad previous previous");

        _run.Raft.ClusterVersion = 9;
        _run.Run(200);

        AssertBlocked("previous previous previous");
    }

    [Fact]
    public void Members_that_have_migrated_their_data_are_not_sent_back()
    {
        Create(spec => spec.Updates.HoldClusterVersion = true);
        _run.Raft.ClusterVersion = 9;

        Change(spec => spec.Version = "2");

        Assert.Equal("2 2 2", Versions);
    }

    [Fact]
    public void A_recovery_of_the_previous_release_ends_at_its_latest_version()
    {
        Create(spec => spec.Version = "previous");

        Recover(lost: [0, 2]);

        Assert.Single(_run.Steps.OfType<UpgradeStep.RaiseClusterVersion>());
        Assert.Equal(("previous previous previous", 10), (Versions, Status.ClusterVersion));
    }

    [Fact]
    public void After_a_recovery_in_the_middle_of_an_upgrade_the_version_rises_before_a_new_image_joins()
    {
        Create(spec => spec.Version = "previous");
        _run.ChangeSpec(spec => spec.Version = "1");
        _run.RunUntil(() => Status.Upgrade?.State == UpgradeStates.Rolling);
        var survivor = _run.Kubernetes.Pods.First(pod => pod.Value.ClusterVersions.Oldest == 9).Key;
        var joinedTooEarly = false;
        _run.Hide = observation =>
        {
            var members = _run.Raft.Members.Select(member => _run.Kubernetes.Pods.GetValueOrDefault(member.Ordinal));
            joinedTooEarly |= members.Any(pod => pod is { Running: true } && pod.ClusterVersions.Oldest > _run.Raft.ClusterVersion);
            return observation;
        };

        Recover(lost: [.. Enumerable.Range(0, 3).Except([survivor])]);

        Assert.False(joinedTooEarly);
        Assert.Equal(("1 1 1", 10), (Versions, _run.Raft.ClusterVersion));
    }

    [Fact]
    public void Proposes_no_recovery_from_a_member_whose_revision_cannot_jump()
    {
        Create(spec => spec.Version = "0.8.0");
        _run.Steps.Clear();

        _run.Inject(VolumeFault.ClaimDeleted, 0, 2);
        _run.Run(900);

        var condition = Status.Condition(ConditionTypes.RecoveryProposed);
        Assert.Equal(("False", UpgradeReport.ClusterVersionTooOld), (condition.Status, condition.Reason));
        Assert.Contains("recover the cluster with operator 0.9.0", condition.Message);
        Assert.DoesNotContain(_run.Steps, step => step.Changes);
    }

    [Fact]
    public void The_block_hides_no_unhealthy_member()
    {
        var observed = new ObservationBuilder(_run.Cluster)
            .WithReports(report => report with { ClusterVersion = 9, MaxClusterVersion = 10 })
            .WithUnreachableMember(2);
        observed.Cluster.Spec.Version = "new";

        var status = Planner.Plan(new(observed.Cluster), observed.Build(), observed.Now).Status;

        var reasons = Remedies.FindProblems(status).Select(problem => problem.Reason);
        Assert.Equal([UpgradeReport.ClusterVersionTooOld, ConditionReport.MemberUnhealthy], reasons);
    }

    [Fact]
    public void A_plan_ends_at_the_block()
    {
        Create(spec => spec.Version = "0.8.0");
        _run.ChangeSpec(spec => spec.Version = "new");

        var preview = PlanPreview.Create(_run.Cluster, _run.Observe(), _run.Kubernetes.Now);

        Assert.Empty(preview.Steps);
        Assert.Contains("must first reach cluster version 10", preview.Obstacle);
    }

    private void Create(Action<RaftClusterSpec> configure)
    {
        _run.ChangeSpec(configure);
        _run.Settle();
    }

    private void Change(Action<RaftClusterSpec> change)
    {
        _run.Steps.Clear();
        _run.ChangeSpec(change);
        _run.Run(200);
    }

    private void Recover(int[] lost)
    {
        _run.Steps.Clear();
        _run.Inject(VolumeFault.ClaimDeleted, lost);
        _run.RunUntil(() => Status.Recovery?.State == RecoveryStates.Proposed);
        _run.Approve(Status.Recovery!.Proposal!);
        _run.RunUntil(() => Status.Recovery?.State == RecoveryStates.Done);
        _run.Settle();
    }

    private string? AssertBlocked(string versions)
    {
        var condition = Status.Condition(ConditionTypes.UpgradeBlocked);
        Assert.Equal(("True", UpgradeReport.ClusterVersionTooOld, versions), (condition.Status, condition.Reason, Versions));
        Assert.Equal("True", Status.Condition(ConditionTypes.Available).Status);
        return condition.Message;
    }
}
