// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.AgentApi;
using Raft.Operator.Api;
using Raft.Operator.Planning.Reporting;

namespace Raft.Operator.Planning.Tests.Backups;

public sealed class RollbackPlannerTests
{
    private readonly BackupWorld _world = new();

    private List<RollbackTask> Tasks => [.. _world.Tasks.OfType<RollbackTask>()];

    [Fact]
    public void Runs_once_for_each_spec_and_without_backups()
    {
        var rollback = _world.AddRollback(spec => spec.Preview = true);
        _world.Run(minutes: 600);
        Assert.Equal(new(true, "Previewed", "would create 10, change 0 and delete 0 keys; would skip 1 that changed after the request"),
            Ready(rollback));
        Assert.Contains("no log archive keeps revision 9", rollback.Status.Undo, StringComparison.Ordinal);

        (rollback.Spec.Preview, rollback.Metadata.Generation) = (false, 2);
        _world.Run(minutes: 600);
        Assert.Equal([(true, null), (false, null)], Tasks.Select(task => (task.IsPreview, task.Store)));
        Assert.Equal(("RolledBack", 10), (Ready(rollback).Reason, rollback.Status.Counts!.Created));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Finds_the_store_of_a_backup_or_of_the_archive(bool hasArchive)
    {
        if (hasArchive)
            _world.AddSchedule(spec => spec.Archiving.Enabled = true);
        else
            _world.AddBackup();
        _world.Run();
        _world.AddRollback();
        _world.Run();

        Assert.Equal(("primary", hasArchive), (Tasks.Single().Store?.S3?.Bucket, Tasks.Single().IsArchiving));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Uses_an_unreachable_store_only_if_the_spec_names_it(bool isNamed)
    {
        _world.Fails = task => task is ProbeTask ? AgentFailureReason.StoreUnreachable : null;
        _world.AddSchedule();
        _world.Run();
        _world.AddRollback(spec => spec.StoreRef = isNamed ? new() { Name = "primary" } : null);
        _world.Run();

        Assert.Equal(isNamed, Tasks.Single().Store is not null);
    }

    [Fact]
    public void Waits_for_its_cluster_and_refuses_another_one_with_the_same_name()
    {
        (var cluster, _world.Cluster) = (_world.Cluster!, null);
        var rollback = _world.AddRollback();
        _world.Run();
        Assert.Equal((BackupPhases.Pending, "ClusterNotFound"), (rollback.Status.Phase, Ready(rollback).Reason));

        (_world.Cluster, cluster.Status.ClusterId) = (cluster, "c2");
        _world.Run(minutes: 60);
        Assert.Equal((true, "WrongCluster"), BackupWorld.Condition(rollback.Status, ConditionTypes.Stalled));
        Assert.Empty(Tasks);
    }

    [Theory]
    [InlineData(AgentFailureReason.MemberUnavailable, 5)]
    [InlineData(AgentFailureReason.SourceCompacted, 1)]
    [InlineData(AgentFailureReason.NoSpace, 1)]
    public void Repeats_only_after_a_temporary_failure_and_reports_all_writes(AgentFailureReason reason, int attempts)
    {
        _world.Fails = task => task is RollbackTask ? reason : null;
        var rollback = _world.AddRollback();
        _world.Run(minutes: 600);

        Assert.Equal((attempts, BackupPhases.Failed, $"{reason}"), (Tasks.Count, rollback.Status.Phase, Ready(rollback).Reason));
        Assert.Contains(
            $"has created {10 * attempts}, changed 0 and deleted 0 keys; skipped 1 ", Ready(rollback).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Shows_the_progress_and_continues_after_its_Job_is_deleted()
    {
        _world.Hangs = task => task is RollbackTask;
        _world.RollbackProgress = new(RollbackStage.Writing) { Done = 3, Total = 13, Counts = new(3) };
        var rollback = _world.AddRollback();
        _world.Run(seconds: 5);
        Assert.Equal("writing: 3 of 13 keys", Ready(rollback).Message);

        (_world.Hangs, _world.RollbackProgress) = (_ => false, null);
        _world.Delete(_world.All<V1Job>().Single().Uid());
        _world.Run(minutes: 1);
        Assert.Equal((true, 13, true), (Ready(rollback).Status, rollback.Status.Counts!.Created, rollback.Status.CountsIncomplete));
    }

    [Theory]
    [InlineData("RolledBack", true)]
    [InlineData("NoSpace", true)]
    [InlineData("Restored", true)]
    [InlineData("Restored", false)]
    public void A_restored_copy_never_runs_until_its_spec_changes(string reason, bool hasAnnotation)
    {
        _world.Fails = task => task is RollbackTask && reason == "NoSpace" ? AgentFailureReason.NoSpace : null;
        _world.Hangs = task => task is RollbackTask && reason == "Restored";
        var original = _world.AddRollback();
        _world.Run(minutes: 1);
        _world.Delete(original.Uid());

        var copy = _world.AddRollback();
        if (hasAnnotation)
            copy.Metadata.Annotations = original.Metadata.Annotations;
        else
            copy.SetLabel("velero.io/restore-name", "of-0.3.0");
        _world.Run(minutes: 60);
        Assert.Equal((1, reason), (Tasks.Count, Ready(copy).Reason));

        (copy.Spec.RequestedRevision, copy.Metadata.Generation) = (20, 2);
        _world.Run();
        Assert.Equal(2, Tasks.Count);
    }

    [Fact]
    public void Its_Job_is_left_out_of_backups_and_is_bound_to_its_namespace_and_its_time()
    {
        _world.Hangs = task => task is RollbackTask;
        _world.AddRollback();
        _world.Run();

        var job = _world.All<V1Job>().Single();
        var variables = job.Spec.Template.Spec.Containers[0].Env.ToDictionary(one => one.Name, one => one.Value);
        Assert.All([job.Metadata, job.Spec.Template.Metadata], one => Assert.Equal("true", one.Labels["velero.io/exclude-from-backup"]));
        Assert.Equal("space", variables[AgentProtocol.HomeVariable]);
        Assert.Equal($"{TestResources.Start.AddHours(1).ToUnixTimeSeconds()}", variables[AgentProtocol.ExpiryVariable]);
    }

    [Fact]
    public void Adds_limits_only_if_a_quota_demands_them()
    {
        _world.Hangs = task => task is RollbackTask;
        var rollback = _world.AddRollback(
            spec => spec.Pod = new() { Resources = new() { Requests = new Dictionary<string, string> { ["cpu"] = "2" } } });
        _world.Run(seconds: 5);
        Assert.Empty(Limits());

        _world.StartProblem = new("LimitsRequired", "must specify limits.memory");
        _world.Run(seconds: 1);
        Assert.Equal(["[cpu, 2]", "[memory, 512Mi]"], Limits());
        Assert.Equal((true, null), (rollback.Status.NeedsLimits, rollback.Status.Jobs!.Failures));

        IEnumerable<string> Limits() =>
            _world.All<V1Job>().Single().Spec.Template.Spec.Containers[0].Resources.Limits?.Select(limit => $"{limit}") ?? [];
    }

    private static Finding Ready(RaftRollback rollback) => Finding.Read(rollback.Status.Conditions, ConditionTypes.Ready)!;
}
