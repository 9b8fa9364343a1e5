// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.AgentApi;
using Raft.Operator.Api;
using Raft.Operator.Planning.Backups;
using static Raft.Operator.Api.BackupConditionTypes;
using static Raft.Operator.Planning.Tests.Backups.BackupWorld;

namespace Raft.Operator.Planning.Tests.Backups;

public sealed class BackupPlannerTests
{
    private readonly BackupWorld _world = new();

    private IEnumerable<BackupTask> Uploads => _world.Tasks.OfType<BackupTask>();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Takes_verifies_and_copies_a_backup_exactly_once(bool crashesBeforeEachStep)
    {
        _world.AddStore("second");
        _world.Run();
        var steps = 0;
        _world.Crashes = () => crashesBeforeEachStep && steps++ % 2 == 0;
        var backup = _world.AddBackup(spec => spec.CopyTo = [new() { Name = "second" }]);
        _world.Run(minutes: 120);

        Assert.Equal([typeof(BackupTask), typeof(VerifyTask), typeof(CopyTask)], _world.Tasks.Skip(2).Select(task => task.GetType()));
        Assert.Equal(["BackupStarted", "BackupCompleted", "BackupVerified", "BackupCopied"], _world.Events);
        Assert.Equal(["True", "True", "True", "True"], backup.Status.Conditions!.Select(condition => condition.Status));
        Assert.Equal((1, "c1"), (backup.Status.Attempts, backup.Status.Position?.ClusterId));
        Assert.Empty(_world.All<V1Job>());
    }

    [Theory]
    [InlineData(RaftBackupSpec.PreferFollower, "Healthy", "store-1 store-2 store-1")]
    [InlineData(RaftBackupSpec.PreferFollower, "Lagging", "store-0 store-0 store-0")]
    [InlineData(RaftBackupSpec.Leader, "Healthy", "store-0 store-0 store-0")]
    public void Makes_three_attempts_with_the_same_backup_ID_and_keeps_the_last_Job(string source, string followerHealth, string expected)
    {
        foreach (var follower in _world.Cluster!.Status.Members!.Skip(1))
            follower.Health = followerHealth;
        _world.Fails = task => task is BackupTask ? AgentFailureReason.MemberUnavailable : null;
        var backup = _world.AddBackup(spec => spec.Source = source);
        _world.Run(minutes: 120);

        Assert.Equal(expected.Split(' '), Uploads.Select(task => task.Members.Endpoints[0].Name));
        Assert.Single(Uploads.DistinctBy(task => task.Backup));
        Assert.Equal((BackupPhases.Failed, 3), (backup.Status.Phase, backup.Status.Attempts));
        Assert.Equal((false, "MemberUnavailable"), Condition(backup.Status, Completed));
        Assert.Single(_world.Events, "BackupFailed");
        Assert.Equal(backup.Status.Jobs!.Failures![0].Name, _world.All<V1Job>().Single().Name());
    }

    [Theory]
    [InlineData("DeadlineExceeded", 61)]
    [InlineData("ImagePullBackOff", 11)]
    [InlineData("JobDeleted", 1)]
    public void Replaces_a_Job_that_does_not_report_a_result(string reason, int minutes)
    {
        _world.Hangs = task => task is BackupTask && Uploads.Count() == 1;
        _world.StartProblem = reason == "ImagePullBackOff" ? new(reason, "no such image") : null;
        var backup = _world.AddBackup();
        _world.Run(minutes - 1, seconds: -1);
        Assert.Equal((false, _world.StartProblem?.Reason ?? "Running"), Condition(backup.Status, Completed));
        if (reason == "JobDeleted")
            _world.Delete(_world.All<V1Job>().Single().Uid());

        while (backup.Status.Phase == BackupPhases.Running && _world.Now < TestResources.Start.AddMinutes(minutes))
            _world.Run(seconds: 1);
        Assert.Equal((false, reason), Condition(backup.Status, Completed));
        _world.Run(minutes: 1);
        Assert.Equal((BackupPhases.Completed, 2), (backup.Status.Phase, backup.Status.Attempts));
    }

    [Fact]
    public void Waits_for_its_store_and_cluster_without_consuming_an_attempt()
    {
        var cluster = _world.Cluster!;
        var backup = _world.AddBackup(spec => spec.StoreRef.Name = "late");
        (_world.Cluster, cluster.Status.Leader) = (null, null);
        Expect("StoreNotFound");
        _world.AddStore("late");
        Expect("ClusterNotFound");
        _world.Cluster = cluster;
        Expect("ClusterUnavailable");
        cluster.Status.Leader = "store-0";
        Expect("Completed");
        Assert.Equal(1, backup.Status.Attempts);

        void Expect(string reason)
        {
            _world.Run(minutes: 120);
            Assert.Equal((reason == "Completed", reason), Condition(backup.Status, Completed));
        }
    }

    [Theory]
    [InlineData(AgentFailureReason.BackupDamaged, "Damaged", "Damaged")]
    [InlineData(AgentFailureReason.BackupMissing, "Damaged", "Damaged")]
    [InlineData(AgentFailureReason.StoreUnreachable, "Inconclusive", "Verified")]
    [InlineData(AgentFailureReason.InsufficientSpace, "Inconclusive", "Verified")]
    public void Retries_a_verification_and_copies_the_backup_unless_it_is_damaged(AgentFailureReason reason, string first, string last)
    {
        _world.AddStore("second");
        _world.Fails = task => task is VerifyTask ? reason : null;
        var backup = _world.AddBackup(spec => spec.CopyTo = [new() { Name = "second" }]);
        _world.Run();
        Assert.Equal(first, backup.Status.Verification!.Result);
        Assert.Equal(first == "Damaged", backup.Status.CopiedTo is null);

        _world.Fails = _ => null;
        _world.Run(minutes: 120);
        Assert.Equal(last, backup.Status.Verification!.Result);
    }

    [Fact]
    public void A_copy_runs_with_the_cloud_identity_of_its_destination_unless_the_source_requires_a_different_identity()
    {
        var second = _world.AddStore("second").Spec;
        (second.ServiceAccountName, second.Pod) = ("cloud", new() { Labels = new Dictionary<string, string> { ["identity"] = "on" } });
        _world.Hangs = task => task is CopyTask;
        var backup = _world.AddBackup(spec => spec.CopyTo = [new() { Name = "second" }]);
        _world.Run();
        Assert.Equal((false, "InvalidSpec"), Condition(backup.Status, Copied));

        _world.Store.Spec = new() { Volume = new() { ClaimName = "backups" }, ServiceAccountName = "local" };
        _world.Run();
        var pod = _world.All<V1Job>().Single().Spec.Template;
        Assert.Equal(("cloud", "on"), (pod.Spec.ServiceAccountName, pod.Metadata.Labels["identity"]));
        var affinity = pod.Spec.Affinity.PodAffinity.PreferredDuringSchedulingIgnoredDuringExecution.Single().PodAffinityTerm;
        Assert.Contains(affinity.LabelSelector.MatchExpressions.Single().Key, pod.Metadata.Labels.Keys);
    }

    [Fact]
    public void An_inconclusive_manual_verification_keeps_the_earlier_result()
    {
        var backup = _world.AddBackup();
        _world.Run();
        (_world.Cluster, _world.Fails) = (null, _ => AgentFailureReason.AccessDenied);
        backup.SetAnnotation(BackupAnnotations.Verify, "again");
        _world.Run();
        Assert.Equal((null, "AccessDenied"), Condition(backup.Status, Verified));
        Assert.Equal("Verified", backup.Status.Verification!.Result);
    }

    [Theory]
    [InlineData(RaftBackupSpec.Retain)]
    [InlineData(RaftBackupSpec.Delete, "primary", "second")]
    public void Applies_the_deletion_policy_to_all_copies_when_the_TTL_expires(string policy, params string[] buckets)
    {
        _world.AddStore("second");
        var backup = _world.AddBackup(spec =>
            (spec.DeletionPolicy, spec.TtlSecondsAfterFinished, spec.CopyTo) = (policy, 600, [new() { Name = "second" }]));
        _world.Run(minutes: 9);
        Assert.Null(backup.DeletionTimestamp());
        (backup.Spec.StoreRef.Name, backup.Spec.CopyTo) = ("changed", null);
        _world.Run(minutes: 2);
        Assert.Empty(_world.All<RaftBackup>());
        Assert.Equal(buckets, _world.Tasks.OfType<DeleteTask>().Select(task => task.Store.S3!.Bucket));
    }

    [Fact]
    public void Deleting_a_backup_cancels_its_upload_and_abandons_a_stuck_delete_Job_after_one_minute()
    {
        _world.Hangs = task => task is not ProbeTask;
        var backup = _world.AddBackup(spec => spec.DeletionPolicy = RaftBackupSpec.Delete);
        _world.Run();
        _world.Delete(backup.Uid());
        _world.Now = _world.Now.AddMinutes(30);
        _world.Run(seconds: 55);
        Assert.IsType<DeleteTask>(TaskOf(_world.All<V1Job>().Single().Spec.Template));

        _world.Run(seconds: 10);
        Assert.Empty(_world.All<RaftBackup>());
        Assert.Contains("DeletionAbandoned", _world.Events);
    }
}
