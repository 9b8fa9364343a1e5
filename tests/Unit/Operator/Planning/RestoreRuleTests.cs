// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;
using Raft.AgentApi;
using Raft.Operator.Api;
using Raft.Operator.Planning.Tests.Simulated;

namespace Raft.Operator.Planning.Tests;

public sealed class RestoreRuleTests
{
    private static readonly ImmutableList<int> BackedUp = [-3, -2, -1];

    [Theory]
    [Trait("Scenario", "R1")]
    [InlineData("member")]
    [InlineData("pod")]
    [InlineData("agent")]
    [InlineData("job")]
    [InlineData("operator")]
    public void A_restore_that_is_interrupted_at_any_point_still_forms_exactly_one_cluster(string victim)
    {
        for (var second = 0; second < RestoreAgent.Messages + 4; second++)
        {
            var simulation = Create();
            simulation.HasOutdatedCaches = true;
            simulation.RunUntil(() => simulation.Cluster.Status.ClusterId is not null);
            var id = simulation.Cluster.Status.ClusterId;
            simulation.Run(second);

            Kill(simulation, victim);
            simulation.Settle();

            AssertRestored(simulation);
            Assert.Equal(id, simulation.Raft.Id.ToString());
        }
    }

    [Theory]
    [Trait("Scenario", "R2")]
    [InlineData(AgentFailureReason.VersionTooNew)]
    [InlineData(AgentFailureReason.BackupDamaged)]
    [InlineData(AgentFailureReason.TargetUnreachable)]
    public void Does_not_form_a_cluster_from_unusable_data_and_retries_with_a_corrected_spec(AgentFailureReason defect)
    {
        var simulation = Create();
        simulation.Agent.Defect = defect;
        AssertBlocked(simulation, defect.ToString());
        Assert.Single(simulation.Agent.Attempts);

        simulation.Agent.Defect = null;
        simulation.ChangeSpec(spec => spec.Bootstrap!.Backup!.Target = new() { Revision = 7, Exclusive = true });
        simulation.Settle();

        AssertRestored(simulation);
        Assert.Equal(
            new RestoreOrigin.NamedBackup(new(new("space", "store", "c1"), "nightly"), new(Revision: 7, Exclusive: true)),
            simulation.Agent.Attempts[^1].Origin);
    }

    [Fact]
    public void Keeps_the_warning_about_a_skipped_backup_in_the_status()
    {
        var simulation = Create();
        simulation.Agent.Warning = "skipped a backup";
        simulation.Settle();

        var condition = simulation.Cluster.Status.Condition(ConditionTypes.Restoring);
        Assert.Equal("CompletedFromOlderBackup", condition.Reason);
        Assert.EndsWith("skipped a backup", condition.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void An_automatic_restore_says_for_a_day_which_writes_are_lost()
    {
        const string Loss = "restored to 2026-01-01 07:11:20Z; later writes are lost";
        var simulation = Create(new() { Backup = new() { StoreRef = new() { Name = "offsite" }, Optional = true } });
        simulation.Agent.StateAt = new DateTimeOffset(2026, 1, 1, 7, 11, 20, TimeSpan.Zero);

        simulation.Settle();

        Assert.EndsWith(Loss, simulation.Cluster.Status.Condition(ConditionTypes.Restoring).Message, StringComparison.Ordinal);
        Assert.Contains(simulation.Events, @event => @event.IsWarning && @event.Message.EndsWith(Loss, StringComparison.Ordinal));
        Assert.Equal("True", simulation.Cluster.Status.Condition(ConditionTypes.DataRestored).Status);
        simulation.Kubernetes.Now += TimeSpan.FromDays(1);
        Assert.Equal("False", simulation.Plan().Status.Condition(ConditionTypes.DataRestored).Status);
    }

    [Theory]
    [InlineData(null, "Completed", "restored to 2026-01-01 10:42:00Z")]
    [InlineData("too small after a jump", "CompletedWithSmallBump", "too small after a jump")]
    public void Reports_the_time_of_the_state_and_a_bump_that_is_too_small(string? warning, string reason, string message)
    {
        var (simulation, time) = (Create(), new DateTime(2026, 1, 1, 10, 42, 0, DateTimeKind.Utc));
        (simulation.Agent.BumpWarning, simulation.Agent.StateAt) = (warning, time);
        simulation.Settle();

        var status = simulation.Cluster.Status;
        Assert.Equal((reason, time), (status.Condition(ConditionTypes.Restoring).Reason, status.Bootstrap!.StateAt));
        Assert.EndsWith(message, status.Condition(ConditionTypes.Restoring).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0, "False")]
    [InlineData(1, "True")]
    public void With_an_invalid_spec_a_restore_is_reported_only_if_it_has_started(int attempts, string restoring)
    {
        var simulation = Create();
        simulation.RunUntil(() => simulation.Agent.Attempts.Count == attempts);

        simulation.ChangeSpec(spec => spec.Bootstrap!.Backup!.Target = new() { Revision = 7, LogIndex = 7 });
        simulation.Run(1);

        Assert.Equal("False", simulation.Cluster.Status.Condition(ConditionTypes.SpecValid).Status);
        Assert.Equal(restoring, simulation.Cluster.Status.Condition(ConditionTypes.Restoring).Status);
    }

    [Theory]
    [InlineData(false, "the data was restored")]
    [InlineData(true, "may have started empty")]
    public void Without_the_result_of_the_Job_only_a_required_restore_is_known_to_have_data(bool isOptional, string expected)
    {
        var simulation = Create(new() { Backup = new() { StoreRef = new() { Name = "offsite" }, Optional = isOptional } });
        simulation.RunUntil(() => simulation.Agent.Job is not null);
        for (var second = 0; second < RestoreAgent.Messages; second++)
            simulation.Tick();

        Kill(simulation, "job");
        simulation.Settle();

        Assert.Contains(expected, simulation.Cluster.Status.Condition(ConditionTypes.Restoring).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Retries_after_a_temporary_failure()
    {
        var simulation = Create();
        simulation.Agent.Defect = AgentFailureReason.StoreUnreachable;
        simulation.Run(100);
        Assert.InRange(simulation.Agent.Attempts.Count, 2, 5);

        simulation.Agent.Defect = null;
        simulation.Settle();
        AssertRestored(simulation);
    }

    [Fact]
    public void Does_not_form_an_empty_cluster_if_the_backup_is_missing_or_spec_bootstrap_is_removed()
    {
        var simulation = Create();
        simulation.Agent.Backups.Clear();
        AssertBlocked(simulation, "BackupMissing");

        simulation.ChangeSpec(spec => spec.Bootstrap = null);
        AssertBlocked(simulation, "SourceRemoved");
    }

    [Fact]
    public void Does_not_start_pods_on_the_retained_volumes_of_an_earlier_cluster()
    {
        var simulation = Create();
        var retained = simulation.Rebind(1, new Disk());
        (retained.ClusterUid, retained.MemberId) = ("earlier", new MemberId(1));
        AssertBlocked(simulation, "ExistingData");
        Assert.Null(simulation.Kubernetes.StatefulSet);

        retained.Terminating = true;
        simulation.Settle();
        AssertRestored(simulation);
    }

    [Fact]
    public void Restores_from_a_store_without_a_backup_resource()
    {
        var store = new LocalReference { Name = "offsite" };
        Verify(new() { Backup = new() { StoreRef = store, ClusterName = "old" } }, new RestoreOrigin.NewestBackup(new(), Name: "old"));
        Verify(new() { EtcdSnapshot = new() { StoreRef = store, Key = "etcd.db" } }, new RestoreOrigin.EtcdSnapshot("etcd.db"));

        static void Verify(BootstrapSpec bootstrap, RestoreOrigin expected)
        {
            var simulation = Create(bootstrap);
            simulation.Agent.Backups.Clear();
            simulation.Settle();
            AssertRestored(simulation);
            Assert.Equal(expected, Assert.Single(simulation.Agent.Attempts).Origin);
            Assert.Equal("file:///backup", simulation.Cluster.Status.Bootstrap!.Uri);
            Assert.DoesNotContain(simulation.Events, @event => @event.IsWarning);
        }
    }

    [Fact]
    public void Explains_how_to_authorize_the_operator_in_a_restored_cluster()
    {
        var builder = new ObservationBuilder(TestResources.Cluster(configure: spec => spec.Tls.Enabled = true), members: 1);
        builder.Cluster.Status.Bootstrap = new() { StartedAt = builder.Now.UtcDateTime };
        builder.Bootstrap = new() { IsAccessDenied = true };

        var condition = builder.Plan().Status.Condition(ConditionTypes.BootstrapFailed);

        Assert.EndsWith("user grant-role store-client-tls.space root", condition.Message, StringComparison.Ordinal);
    }

    private static OperatorSimulation Create(BootstrapSpec? bootstrap = null)
    {
        var simulation = new OperatorSimulation(seed: 1, TestResources.Cluster(configure: spec =>
        {
            spec.DisruptionBudget.Enabled = false;
            spec.Bootstrap = bootstrap ?? new() { Backup = new() { Name = "nightly" } };
        }));
        simulation.Agent.AddBackup("nightly", "c1", BackedUp);
        return simulation;
    }

    private static void Kill(OperatorSimulation simulation, string victim)
    {
        switch (victim)
        {
            case "member":
                simulation.Kubernetes.Pods[0].StartsInTicks = 5;
                break;
            case "pod":
                simulation.Kubernetes.Delete(simulation.Kubernetes.Pods[0]);
                break;
            case "agent":
                simulation.Agent.Fail(AgentFailureReason.Interrupted);
                break;
            case "job" when simulation.Agent.Job is { } job:
                simulation.Agent.Delete(job.Uid);
                break;
            case "operator":
                simulation.Execute(simulation.Plan().Step, isInterrupted: true);
                for (var second = 0; second < 30; second++)
                    simulation.Tick();
                break;
        }
    }

    private static void AssertBlocked(OperatorSimulation simulation, string reason)
    {
        simulation.Run(120);
        var condition = simulation.Cluster.Status.Condition(ConditionTypes.BootstrapFailed);
        Assert.Equal(("True", reason), (condition.Status, condition.Reason));
        Assert.Contains(simulation.Events, @event => @event.IsWarning && @event.Reason == reason);
        Assert.Null(simulation.Raft.Id);
    }

    private static void AssertRestored(OperatorSimulation simulation)
    {
        Assert.All(simulation.Kubernetes.Claims.Values, claim => Assert.Equal(BackedUp, claim.Disk.Writes.Take(BackedUp.Count)));
        Assert.Equal("Completed", simulation.Cluster.Status.Condition(ConditionTypes.Restoring).Reason);
        Assert.Null(simulation.Agent.Job);
    }
}
