// SPDX-License-Identifier: Apache-2.0

using Raft.AgentApi;
using Raft.Operator.Api;

namespace Raft.Operator.Planning.Tests.Backups;

public sealed class StorePlannerTests
{
    private readonly BackupWorld _world = new();

    private (bool?, string?) Reachable => BackupWorld.Condition(_world.Store.Status, BackupConditionTypes.Reachable);

    [Fact]
    public void Probes_a_store_when_it_is_created_when_it_changes_and_daily()
    {
        _world.Run(minutes: 23 * 60);
        Assert.Single(_world.Tasks);
        _world.Store.Metadata.Generation++;
        _world.Run(minutes: 25 * 60);
        Assert.Equal(3, _world.Tasks.Count);
        Assert.Equal((true, "ProbeSucceeded"), Reachable);
    }

    [Fact]
    [Trait("Scenario", "B11")]
    public void The_daily_probe_reports_a_missing_key_until_it_is_restored_and_backups_continue()
    {
        _world.Run();
        _world.Fails = task => task is ProbeTask ? AgentFailureReason.KeyMissing : null;
        _world.Run(minutes: 25 * 60);
        var backup = _world.AddBackup();
        _world.Run();
        Assert.Equal((false, "KeyMissing"), Reachable);
        Assert.Equal(BackupPhases.Completed, backup.Status.Phase);

        _world.Fails = _ => null;
        _world.Run(minutes: 5);
        Assert.Equal((true, "ProbeSucceeded"), Reachable);
    }

    [Theory]
    [InlineData(AgentFailureReason.AccessDenied, false)]
    [InlineData(AgentFailureReason.StoreUnreachable, true)]
    public void A_failing_or_stalled_backup_causes_a_probe(AgentFailureReason reason, bool stalls)
    {
        _world.Run(minutes: 1);
        (_world.Fails, _world.Hangs) = (_ => reason, task => stalls && task is BackupTask);
        _world.AddBackup();
        _world.Run(seconds: 30);
        Assert.Equal((false, reason.ToString()), Reachable);
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 1)]
    public void The_first_backup_of_a_cluster_is_listed_at_once_if_the_agent_can_list(bool hasList, int hours)
    {
        _world.Run(minutes: 1);
        var backup = _world.AddBackup();
        _world.Run(minutes: 1);
        var status = _world.Store.Status with { Clusters = hasList ? [] : null };

        Assert.Equal(status.ProbedAt!.Value.AddHours(hours), Planning.Backups.Stores.ProbeRule.NextProbe(_world.Store.Metadata.Name, [backup], status));
    }

    [Fact]
    public void A_new_cluster_waits_only_for_its_namespace_and_the_other_entries_stay_until_the_full_probe()
    {
        _world.Stored = [new(new("elsewhere", "old", "a1"), 1, default, default)];
        _world.Run(minutes: 1);
        _world.Hangs = task => task is ProbeTask { NewClusters: null };
        _world.Store.Metadata.Generation++;
        _world.Run(minutes: 1);

        _world.NewClusters.Add(TestResources.Cluster());
        _world.Run(seconds: 30);

        Assert.False(Assert.Single(_world.Store.Status.NewClusters!).HasBackups);
        Assert.Equal((true, "ProbeSucceeded"), Reachable);
        Assert.Equal("a1", Assert.Single(_world.Store.Status.Clusters!).ClusterId);

        (_world.Hangs, _world.Stored) = (_ => false, []);
        _world.Run(minutes: 5);
        Assert.Empty(_world.Store.Status.Clusters!);
        Assert.Single(_world.Store.Status.NewClusters!);
        var probes = _world.Tasks.Count;
        _world.Run(minutes: 600);
        Assert.Equal(probes, _world.Tasks.Count);
    }

    [Fact]
    public void A_corrected_spec_replaces_a_probe_that_cannot_start()
    {
        (_world.Hangs, _world.StartProblem) = (_ => true, new("Unschedulable", "the claim does not exist"));
        _world.Run();
        Assert.Equal((false, "Unschedulable"), Reachable);

        _world.Hangs = _ => false;
        _world.Store.Metadata.Generation++;
        _world.Run();
        Assert.Equal((true, "ProbeSucceeded"), Reachable);
    }

    [Fact]
    public void Does_not_start_a_Job_for_a_store_with_two_locations()
    {
        _world.Store.Spec.Volume = new() { ClaimName = "backups" };
        _world.AddBackup();
        _world.Run(minutes: 1);
        Assert.Equal((false, "StoreInvalid"), Reachable);
        Assert.Empty(_world.Tasks);
    }
}
