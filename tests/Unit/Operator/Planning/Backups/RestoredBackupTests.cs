// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.AgentApi;
using Raft.Operator.Api;
using Raft.Operator.Planning.Backups;

namespace Raft.Operator.Planning.Tests.Backups;

/// <summary>Recreates RaftBackups as Velero does.</summary>
public sealed class RestoredBackupTests
{
    private readonly BackupWorld _world = new();

    [Fact]
    public void The_backups_of_a_schedule_keep_their_results_and_their_order()
    {
        var schedule = _world.AddSchedule();
        _world.Run(minutes: 190);
        var (results, newest) = (ReadResults(), schedule.Status.LastCompleted);
        _world.Tasks.Clear();

        _world.RestoreBackups();
        _world.Run(minutes: 5);

        Assert.InRange(results.Count, 3, 4);
        Assert.Equal(results, ReadResults());
        Assert.Equal(newest, schedule.Status.LastCompleted);
        Assert.DoesNotContain(_world.Tasks, task => task is BackupTask or VerifyTask);

        List<string> ReadResults() =>
            [.. _world.All<RaftBackup>().Select(one => $"{one.Name()} {one.Status.Path} {one.Status.Position} {one.Status.Verification}").Order()];
    }

    [Theory]
    [InlineData("another name")]
    [InlineData("garbage")]
    public void An_annotation_that_does_not_describe_this_backup_is_ignored(string flaw)
    {
        _world.AddBackup();
        _world.Run(minutes: 1);

        _world.RestoreBackups(backup =>
        {
            if (flaw == "garbage")
                backup.SetAnnotation(BackupAnnotations.Result, "{]");
            else
                backup.Metadata.Name = "second";
        });
        _world.Run(minutes: 1);

        Assert.Equal(2, _world.Tasks.OfType<BackupTask>().DistinctBy(task => task.Backup).Count());
    }

    [Theory]
    [InlineData("space", 1)]
    [InlineData("clone", 0)]
    public void Only_a_backup_in_the_original_namespace_deletes_the_stored_objects(string @namespace, int deletions)
    {
        _world.AddBackup(spec => spec.DeletionPolicy = RaftBackupSpec.Delete);
        _world.Run(minutes: 1);
        _world.RestoreBackups(backup => backup.Metadata.NamespaceProperty = @namespace);
        _world.Run(minutes: 1);

        _world.Delete(_world.All<RaftBackup>()[0].Uid());
        _world.Run(minutes: 5);

        Assert.Empty(_world.All<RaftBackup>());
        Assert.Equal(deletions, _world.Tasks.OfType<DeleteTask>().Count());
    }
}
