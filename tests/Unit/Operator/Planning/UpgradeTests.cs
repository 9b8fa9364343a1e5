// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Planning.Tests.Simulated;

namespace Raft.Operator.Planning.Tests;

/// <summary>The image "1" supports cluster version 10, "new" supports version 11, and "bad" does not start.</summary>
public sealed class UpgradeTests
{
    private OperatorSimulation _simulation = Settled(replicas: 3);

    private RaftClusterStatus Status => _simulation.Cluster.Status;

    private string Versions => string.Join(' ', _simulation.Kubernetes.Pods.Values.Select(pod => ImageName.VersionOf(pod.Image)).Order());

    [Fact]
    public void Verifies_the_canary_before_the_second_restart_and_raises_the_version_last()
    {
        Change(spec => spec.Version = "new");

        Assert.Equal(
            [
                "UpdateObject", "DeletePod", "UpdateObject", "VerifyCanary", "RecordVerdict",
                "UpdateObject", "DeletePod", "MoveLeader", "DeletePod", "RaiseClusterVersion",
            ],
            _simulation.Steps.Where(step => step.Changes).Select(step => step.EventReason));
        Assert.Equal((11, "raft-datastore:new"), (Status.ClusterVersion, Status.CurrentImage));
        Assert.Equal((UpgradeStates.Completed, false), (Status.Upgrade!.State, Status.Upgrade.RollbackPossible));
    }

    [Theory]
    [InlineData(0, 9)]
    [InlineData(30, 59)]
    public void The_time_for_the_hashes_grows_with_the_store(long gigabytes, int minutes)
    {
        var builder = new ObservationBuilder(TestResources.Cluster(3, "new", spec => spec.DisruptionBudget.Enabled = false));
        builder.Cluster.Status.CurrentImage = "raft-datastore:1";
        builder.WithOutdatedPods(0, 1).WithReports(report => report with { StoreBytes = gigabytes * 1_000_000_000 });
        builder.StatefulSet!.Spec.Template = builder.Desired.TemplateRestartedAt(null, "raft-datastore:1");
        builder.Cluster.Status = builder.Plan().Status;

        var step = builder.PlanStep<UpgradeStep.VerifyCanary>();

        Assert.Equal(TimeSpan.FromMinutes(minutes), step.HashTimeout);
    }

    [Fact]
    public void A_repair_begins_at_the_usual_time_while_a_hash_stalls_and_the_hash_is_then_repeated()
    {
        var usual = MeasureRepair();
        _simulation = Settled(replicas: 3);
        _simulation.HashDuration = TimeSpan.FromHours(1);
        Change(spec => spec.Version = "new");
        Assert.Contains("hashing their data since", Status.Condition(ConditionTypes.UpgradeBlocked).Message);

        Assert.Equal(usual, MeasureRepair());

        _simulation.HashDuration = TimeSpan.Zero;
        _simulation.Settle();
        Assert.Equal(
            ["VerifyCanary", "VerifyCanary", "RecordVerdict"],
            _simulation.Steps.OfType<UpgradeStep>().Take(3).Select(step => step.EventReason));

        TimeSpan MeasureRepair()
        {
            var start = _simulation.Kubernetes.Now;
            _simulation.Inject(VolumeFault.DataDamaged, 1);
            _simulation.RunUntil(() => _simulation.Raft.Members.Count == 2);
            return _simulation.Kubernetes.Now - start;
        }
    }

    [Theory]
    [InlineData(false, "1 1 1")]
    [InlineData(true, "1 2 2")]
    public void Only_without_a_quorum_do_members_whose_image_fails_take_a_held_one(bool losesQuorum, string versions)
    {
        Change(spec => (spec.Version, spec.Updates.Hold, spec.Updates.BackupStoreRef) = ("2", true, new() { Name = "bucket" }));

        _simulation.Kubernetes.Pods[1].LacksImage = true;
        _simulation.Kubernetes.Pods[2].LacksImage = losesQuorum;
        _simulation.Run(300);

        Assert.Equal((versions, true), (Versions, _simulation.Raft.HasQuorum));
    }

    [Fact]
    public void The_held_settings_outlive_the_StatefulSet_and_the_operator()
    {
        var hash = _simulation.Kubernetes.Pods[0].Hash;
        Change(spec => (spec.Version, spec.PriorityClassName, spec.Updates.Hold) = ("2", "high", true));

        _simulation.Kubernetes.StatefulSet = null;
        _simulation.Kubernetes.Pods.Clear();
        _simulation.RestartOperator();
        _simulation.Run(60);

        Assert.Equal([hash, hash, hash], _simulation.Kubernetes.Pods.Values.Select(pod => pod.Hash));
    }

    [Fact]
    public void A_stale_status_does_not_make_the_template_of_the_canary_the_held_one()
    {
        var earlier = OperatorSimulation.Copy(Status);
        _simulation.ChangeSpec(spec => spec.Version = "new");
        _simulation.RunUntil(() => _simulation.Kubernetes.StatefulSet!.Spec.Template.Spec.Containers[0].Image == "raft-datastore:new");

        Assert.Contains("raft-datastore:1", _simulation.Plan(earlier).Status.HeldTemplate);
    }

    [Fact]
    public void Refuses_a_rollback_after_the_version_has_risen()
    {
        Change(spec => spec.Version = "new");
        Change(spec => spec.Version = "1");

        AssertBlocked("RollbackImpossible", "new new new");
        Assert.DoesNotContain(_simulation.Steps, step => step.Changes);
    }

    [Fact]
    public void A_held_version_permits_a_rollback_and_is_released_without_a_restart()
    {
        Change(spec => (spec.Version, spec.Updates.HoldClusterVersion) = ("new", true));
        Assert.Equal(("new new new", 10, true), (Versions, Status.ClusterVersion, Status.Upgrade!.RollbackPossible));

        Change(spec => spec.Version = "1");
        Assert.Equal("1 1 1", Versions);

        Change(spec => spec.Version = "new");
        Change(spec => spec.Updates.HoldClusterVersion = false);
        Assert.IsType<UpgradeStep.RaiseClusterVersion>(Assert.Single(_simulation.Steps, step => step.Changes));
    }

    [Fact]
    public void A_canary_that_does_not_start_stops_the_rollout_until_the_old_version_is_set()
    {
        Change(spec => spec.Version = "bad");
        AssertBlocked("CanaryNotReady", "1 1 bad");

        Change(spec => spec.Version = "1");
        Assert.Equal(("1 1 1", Phases.Running), (Versions, Status.Phase));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Different_data_stops_the_rollout_and_only_an_outvoted_canary_is_replaced(bool isOutvoted)
    {
        _simulation.Verdict = isOutvoted ? CanaryVerdict.Outvoted : CanaryVerdict.Differs;
        Change(spec => spec.Version = "new");
        AssertBlocked("CanaryDataDiffers", isOutvoted ? "1 1 1" : "1 1 new");
        Assert.Equal(isOutvoted ? 1 : 0, _simulation.Steps.Count(step => step is Step.RemoveMember));

        _simulation.Verdict = CanaryVerdict.Agrees;
        Change(spec => spec.Version = "1");
        Change(spec => spec.Version = "new");
        Assert.Equal("new new new", Versions);
    }

    [Theory]
    [InlineData(74, "CanaryDataDiffers")]
    [InlineData(76, "CanaryNotReady")]
    public void A_canary_that_cannot_open_its_data_keeps_its_volume(int exitCode, string reason)
    {
        _simulation.ChangeSpec(spec => spec.Version = "new");
        _simulation.RunUntil(() => Versions == "1 1 new");
        _simulation.Kubernetes.Claims[2].Disk.ExitCode = exitCode;
        _simulation.Run(300);

        AssertBlocked(reason, "1 1 new");
        Assert.DoesNotContain(_simulation.Steps, step => step is Step.RemoveMember or Step.DeleteVolumeClaim);
    }

    [Theory]
    [InlineData(3, "bad", "1 1 1")]
    [InlineData(3, "new", "1 1 1")]
    [InlineData(1, "bad", "1")]
    public void Rolls_back_automatically_and_does_not_try_again(int replicas, string version, string expected)
    {
        _simulation = Settled(replicas);
        _simulation.Verdict = CanaryVerdict.Differs;

        Change(spec => (spec.Version, spec.Updates.AutoRollback, spec.Updates.CanaryTimeoutSeconds) = (version, true, 30));

        AssertBlocked("RolledBack", expected);
        Assert.Equal(2, _simulation.Steps.Count(step => step is Step.DeletePod));
    }

    [Fact]
    public void Changes_no_pod_or_template_before_the_backup_is_complete()
    {
        Change(spec => (spec.Version, spec.Updates.BackupStoreRef) = ("new", new() { Name = "bucket" }));
        var backup = Assert.IsType<UpgradeStep.CreateUpgradeBackup>(Assert.Single(_simulation.Steps, step => step.Changes)).Backup;
        Assert.Equal(("store", "bucket"), (backup.Spec.ClusterRef.Name, backup.Spec.StoreRef.Name));

        backup.Status = new() { FailedAt = TestResources.Start.UtcDateTime };
        _simulation.Run(60);
        AssertBlocked("BackupFailed", "1 1 1");

        backup.Status = new() { CompletedAt = TestResources.Start.UtcDateTime };
        _simulation.Settle();
        Assert.Equal("new new new", Versions);
    }

    [Theory]
    [InlineData("1.0", "host:5000/raft:1.0")]
    [InlineData("sha256:ab", "host:5000/raft@sha256:ab")]
    [InlineData("1.0@sha256:ab", "host:5000/raft:1.0@sha256:ab")]
    public void A_version_is_a_tag_or_a_digest(string version, string image)
    {
        var desired = new DesiredState(TestResources.Cluster(version: version, configure: spec => spec.Image = "host:5000/raft"));

        Assert.Equal((image, version), (desired.Template.Spec.Containers[0].Image, ImageName.VersionOf(image)));
    }

    [Fact]
    public void A_hold_stops_a_running_upgrade()
    {
        _simulation.ChangeSpec(spec => spec.Version = "new");
        _simulation.RunUntil(() => Versions == "1 1 new");

        Change(spec => spec.Updates.Hold = true);
        Assert.Equal(("1 1 new", 10), (Versions, Status.ClusterVersion));

        Change(spec => spec.Updates.Hold = false);
        Assert.Equal(("new new new", 11), (Versions, Status.ClusterVersion));
    }

    [Fact]
    public void A_failed_canary_returns_for_the_backup_of_the_next_attempt_and_a_wrong_store_can_be_corrected()
    {
        _simulation = Settled(replicas: 1);
        Change(spec => spec.Version = "bad");
        Change(spec => (spec.Version, spec.Updates.BackupStoreRef) = ("new", new() { Name = "tpyo" }));
        Assert.Single(_simulation.Agent.Backups).Status = new() { Conditions = [new() { Reason = "StoreNotFound" }] };
        _simulation.Run(1);
        AssertBlocked("BackupFailed", "1");

        Change(spec => spec.Updates.BackupStoreRef = new() { Name = "bucket" });

        Assert.Equal(["tpyo", "bucket"], _simulation.Agent.Backups.Select(backup => backup.Spec.StoreRef.Name));
    }

    private static OperatorSimulation Settled(int replicas)
    {
        var simulation = new OperatorSimulation(1, TestResources.Cluster(replicas, "1", spec => spec.DisruptionBudget.Enabled = false));
        simulation.Settle();
        return simulation;
    }

    private void Change(Action<RaftClusterSpec> change)
    {
        _simulation.Steps.Clear();
        _simulation.ChangeSpec(change);
        _simulation.Run(200);
    }

    private void AssertBlocked(string reason, string versions)
    {
        var condition = Status.Condition(ConditionTypes.UpgradeBlocked);
        Assert.Equal(("True", reason, versions), (condition.Status, condition.Reason, Versions));
        Assert.Equal("True", Status.Condition(ConditionTypes.Available).Status);
    }
}
