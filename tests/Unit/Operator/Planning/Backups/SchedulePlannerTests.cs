// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.AgentApi;
using Raft.Operator.Api;
using Raft.Operator.Planning.Backups;
using Raft.Operator.Planning.Backups.Schedules;
using Raft.Operator.Planning.Observation;
using Raft.Operator.Planning.Reporting;
using static Raft.Operator.Api.BackupConditionTypes;
using static Raft.Operator.Planning.Tests.Backups.BackupWorld;

namespace Raft.Operator.Planning.Tests.Backups;

public sealed class SchedulePlannerTests
{
    private readonly BackupWorld _world = new();

    /// <summary>The cause or the due time of each backup.</summary>
    private string History => string.Join(
        ' ', _world.All<RaftBackup>().Select(each => each.GetAnnotation(BackupAnnotations.Cause) ?? each.Name().Split('-')[^1]));

    [Theory]
    [InlineData(0)]
    [InlineData(0.5)]
    public void Takes_each_backup_once_and_removes_the_expired_ones(double crashProbability)
    {
        var random = new Random(1);
        _world.Crashes = () => random.NextDouble() < crashProbability;
        var schedule = _world.AddSchedule(spec => spec.Retention.Last = 2);
        _world.AddBackup();
        _world.Run(minutes: 190);

        Assert.Equal("manual initial 0200 0300", History);
        Assert.Equal(4, _world.Tasks.Count(task => task is BackupTask { Schedule: "hourly" }));
        Assert.Equal(("hourly-20260101-0300", 4), (schedule.Status.LastCompleted, schedule.Status.NextAt?.Hour));
        Assert.Equal(["True", "True", "True", "True"], schedule.Status.Conditions!.Select(condition => condition.Status));
        Assert.Single(_world.Events, "RetentionDeleted");
    }

    [Fact]
    public void Rests_while_the_cluster_is_parked_and_takes_a_backup_when_it_has_woken()
    {
        var schedule = _world.AddSchedule(spec => (spec.StartingDeadlineSeconds, spec.Archiving.Enabled) = (60, true));
        _world.Run(minutes: 5);
        ClusterCondition parked = new() { Type = ConditionTypes.Hibernated, Status = "True" };
        _world.Cluster!.Status.Conditions = [parked];
        _world.Run(minutes: 150);
        Assert.Equal(("initial", (true, Phases.Hibernated)), (History, Condition(schedule.Status, ConditionTypes.Ready)));
        Assert.Empty(_world.All<V1Deployment>());

        (parked.Status, parked.Reason, parked.LastTransitionTime) = ("False", "Awake", _world.Now);
        _world.Run(minutes: 5);
        Assert.Equal("initial wake", History);
        Assert.Single(_world.All<V1Deployment>());
    }

    [Theory]
    [InlineData(3600, "0500")]
    [InlineData(86400, "0500")]
    [InlineData(600, "")]
    public void Takes_only_the_latest_missed_backup_within_the_starting_deadline(int deadline, string expected)
    {
        _world.AddSchedule(spec => (spec.Immediate, spec.StartingDeadlineSeconds) = (false, deadline));
        _world.Now = _world.Now.AddHours(5.5);
        _world.Run(minutes: 1);
        Assert.Equal(expected, History);
    }

    [Theory]
    [InlineData(RaftBackupScheduleSpec.Forbid, "initial")]
    [InlineData(RaftBackupScheduleSpec.Allow, "initial 0100")]
    [InlineData(RaftBackupScheduleSpec.Replace, "0100")]
    public void Applies_the_concurrency_policy(string policy, string expected)
    {
        _world.Hangs = task => task is BackupTask;
        _world.AddSchedule(spec => (spec.ConcurrencyPolicy, spec.DeadlineSeconds) = (policy, 7200));
        _world.Run(minutes: 61);
        Assert.Equal(expected, History);
    }

    [Theory]
    [InlineData("often", "Etc/UTC", false, "InvalidSpec")]
    [InlineData("0 0 30 2 *", "Etc/UTC", false, "InvalidSpec")]
    [InlineData("H * * * *", "Etc/UTC", false, "InvalidSpec")]
    [InlineData("@every_second", "Etc/UTC", false, "InvalidSpec")]
    [InlineData("@hourly", "Mars/Olympus", false, "InvalidSpec")]
    [InlineData("@hourly", "Etc/UTC", true, "Suspended")]
    public void Reports_why_no_backups_are_scheduled(string expression, string zone, bool suspend, string reason)
    {
        var schedule = _world.AddSchedule(spec => (spec.Schedule, spec.TimeZone, spec.Suspend) = (expression, zone, suspend));
        _world.Run(minutes: 61);
        Assert.Equal((false, reason), Condition(schedule.Status, Scheduled));
        Assert.Empty(History);
    }

    [Theory]
    [InlineData("0 */6 * * *", 4, 6)]
    [InlineData("0 9-17 * * 1-5", 7, 64)]
    [InlineData("@monthly", 22, 31 * 24)]
    public void Evaluates_the_cron_expression_in_the_configured_time_zone(string expression, int nextHourUtc, int longestIntervalHours)
    {
        var times = Timetable.TryParse(expression, TimeZoneInfo.CreateCustomTimeZone("+2", TimeSpan.FromHours(2), null, null), _world.Now)!;
        Assert.Equal((nextHourUtc, longestIntervalHours), (times.Next(_world.Now)?.Hour, times.LongestInterval(_world.Now).TotalHours));
    }

    [Theory]
    [InlineData("@hourly", "168h", 1)]
    [InlineData("@hourly", "50m", 3)]
    [InlineData("@daily", "50m", 3)]
    public void Verifies_once_per_interval(string expression, string interval, int expected)
    {
        _world.AddSchedule(spec => (spec.Schedule, spec.Verification.Interval) = (expression, interval));
        _world.Run(minutes: 130);
        Assert.Equal(expected, _world.Tasks.Count(task => task is VerifyTask));
    }

    [Fact]
    public void Keeps_a_damaged_backup_takes_a_new_backup_and_backs_off_if_the_damage_recurs()
    {
        _world.Fails = task => task is VerifyTask ? AgentFailureReason.BackupDamaged : null;
        var schedule = _world.AddSchedule(spec => spec.Retention.Last = 1);
        _world.Run(minutes: 10);
        Assert.Equal("initial damage", History);
        Assert.Equal((false, "BackupDamaged"), Condition(schedule.Status, Verified));

        _world.Fails = _ => null;
        _world.Run(minutes: 40);
        Assert.Equal("initial damage damage", History);
        Assert.Equal((true, "Verified"), Condition(schedule.Status, Verified));
        Assert.Equal((2, 0), (CountDamaged("c1"), CountDamaged("c2")));
    }

    [Fact]
    public void Log_damage_is_reported_and_triggers_a_full_backup_while_the_previous_backup_stays_usable()
    {
        _world.LogDamage = "a segment is missing";
        var schedule = _world.AddSchedule();
        _world.Run(minutes: 10);
        Assert.Equal(("initial damage", 2), (History, CountDamaged("c1")));
        Assert.Equal((false, "LogDamaged"), Condition(schedule.Status, Verified));
        Assert.All(_world.All<RaftBackup>(), backup => Assert.True(backup.IsUsable()));
    }

    [Fact]
    public void Retries_after_a_store_outage_and_keeps_three_failed_backups()
    {
        _world.Fails = _ => AgentFailureReason.AccessDenied;
        var schedule = _world.AddSchedule(spec => spec.Schedule = "@daily");
        _world.Run(minutes: 120);
        Assert.Equal("retry retry retry", History);
        Assert.Equal((false, "AccessDenied"), Condition(schedule.Status, RetentionApplied));

        _world.Fails = _ => null;
        _world.Run(minutes: 16);
        Assert.NotNull(schedule.Status.LastVerified);
    }

    [Fact]
    public void Applies_retention_before_retrying_if_the_store_is_full()
    {
        _world.Fails = task => task is BackupTask && !_world.Tasks.OfType<RetentionTask>().Any() ? AgentFailureReason.StoreFull : null;
        _world.AddSchedule();
        _world.Run(minutes: 2);
        Assert.True(_world.All<RaftBackup>() is [{ Status: { Phase: BackupPhases.Completed, Attempts: 2 } }]);
    }

    [Fact]
    public void Does_not_delete_backups_while_the_cluster_is_down_and_starts_a_new_history_after_a_recovery()
    {
        var schedule = _world.AddSchedule(spec => spec.Verification.Enabled = false);
        _world.Run(minutes: 61);
        (_world.Cluster!.Status.Leader, schedule.Spec.Retention.Last, schedule.Metadata.Generation) = (null, 1, 2);
        _world.Run(minutes: 10);
        (_world.Cluster.Status.Leader, _world.Cluster.Status.ClusterId) = ("store-0", "c2");
        Assert.Equal("NoBackup", ClusterStatus().Condition(BackedUp).Reason);

        _world.Run(minutes: 10);
        Assert.Equal("initial 0100 initial", History);
        Assert.Equal("c2", _world.Tasks.OfType<RetentionTask>().Last().Cluster.ClusterId);
    }

    [Fact]
    public void Verifies_and_retains_in_the_folder_that_the_agent_has_found_and_spares_the_earlier_history()
    {
        _world.AddSchedule(spec => spec.Retention.Last = 1);
        _world.Run(minutes: 10);

        _world.HistoryNumber = 2;
        _world.Run(minutes: 120);

        Assert.All(_world.Tasks.OfType<BackupTask>(), task => Assert.True(task.FindsFolder));
        Assert.Equal("c1.2", _world.Tasks.OfType<VerifyTask>().Last().Backup.Cluster.ClusterId);
        Assert.Equal("c1.2", _world.Tasks.OfType<RetentionTask>().Last().Cluster.ClusterId);
        var folders = _world.All<RaftBackup>().Select(backup => BackupLocation.TryParse(backup.Status.Path)!.Cluster.ClusterId);
        Assert.Equal(["c1", "c1.2"], folders.Distinct());
        Assert.Equal("BackupRecent", ClusterStatus().Condition(BackedUp).Reason);
    }

    [Fact]
    public void The_cluster_reports_another_writer_that_the_archiver_or_the_last_backup_has_found()
    {
        StartArchiving();
        var quiet = _world.ArchiverStatus!;
        Assert.Null(FindReport());

        _world.ArchiverStatus = quiet with { Archive = quiet.Archive! with { Rival = "d4" } };
        _world.Run(minutes: 1);
        Assert.Contains("d4", FindReport(), StringComparison.Ordinal);

        (_world.ArchiverStatus, _world.Rival) = (quiet, "e5");
        _world.Run(minutes: 60);
        Assert.Contains("e5", FindReport(), StringComparison.Ordinal);

        _world.Rival = null;
        _world.Run(minutes: 60);
        Assert.Null(FindReport());

        string? FindReport() => Finding.Read(ClusterStatus().Conditions, ConditionTypes.BackupNameShared)?.Message;
    }

    [Fact]
    public void The_BackedUp_condition_remains_true_for_two_intervals()
    {
        Assert.DoesNotContain(ClusterStatus().Conditions!, condition => condition.Type is BackedUp or Archiving);
        var schedule = _world.AddSchedule();
        _world.Run();
        schedule.Spec.Suspend = true;
        _world.Run(minutes: 119);
        Assert.Equal("BackupRecent", ClusterStatus().Condition(BackedUp).Reason);
        _world.Run(minutes: 2);
        Assert.Equal("BackupStale", ClusterStatus().Condition(BackedUp).Reason);
    }

    [Fact]
    [Trait("Scenario", "B5")]
    public void A_gap_causes_one_event_and_one_full_backup()
    {
        var schedule = StartArchiving();
        _world.ArchiverStatus = new() { Archive = new(ArchiverState.Gap) { Since = _world.Now } };
        _world.Run(minutes: 2);
        Assert.Equal("initial gap", History);
        Assert.Single(_world.Events, "ArchiveGap");
        Assert.Equal((false, "ArchiveGap"), Condition(schedule.Status, Archiving));
    }

    [Fact]
    public void A_large_log_causes_one_full_backup()
    {
        StartArchiving();
        var index = _world.All<RaftBackup>()[0].Status.Position!.LogIndex;
        _world.ArchiverStatus = new() { Archive = new(ArchiverState.Archiving) { BackupIndex = index, BytesSinceBackup = 4096L << 20 } };
        _world.Run(minutes: 2);
        Assert.Equal("initial log-size", History);
    }

    [Fact]
    public void The_lag_grows_while_the_archiver_is_down_or_restarting()
    {
        var schedule = StartArchiving();
        _world.ArchiverStatus = null;
        _world.Run(minutes: 3);
        Assert.Equal("ArchiverNotRunning", ClusterStatus().Condition(Archiving).Reason);
        _world.ArchiverStatus = new() { Archive = new(ArchiverState.Starting) };
        _world.Run(minutes: 3);
        Assert.InRange(schedule.Status.Archive!.LagSeconds, 350, 370);
        Assert.Single(_world.Events, "ArchiveLagging");
    }

    [Fact]
    public void The_recoverable_range_outlives_the_cluster_but_does_not_apply_to_its_successor()
    {
        var (schedule, cluster) = (StartArchiving(), _world.Cluster!);
        Assert.NotNull(ClusterStatus().Backup!.Recoverable);
        (_world.Cluster, _world.ArchiverStatus) = (null, null);
        _world.Run(minutes: 1);
        Assert.Empty(_world.All<V1Deployment>());
        Assert.NotNull(schedule.Status.Recoverable);

        (_world.Cluster, cluster.Status.ClusterId) = (cluster, "c2");
        _world.Run();
        Assert.Null(schedule.Status.Recoverable);
        Assert.True(TaskOf(_world.All<V1Deployment>().Single().Spec.Template) is ArchiveTask { Cluster.ClusterId: "c2" });
    }

    [Fact]
    public void The_first_backup_waits_for_the_archiver_for_at_most_a_minute()
    {
        _world.AddSchedule(spec => spec.Archiving.Enabled = true);
        _world.Run(seconds: 50);
        Assert.Empty(History);
        _world.Run(seconds: 20);
        Assert.Equal("initial", History);
    }

    [Fact]
    public void A_rejected_backup_blocks_neither_retention_nor_the_archiver()
    {
        var schedule = _world.AddSchedule(spec => spec.Verification.Enabled = false);
        _world.Run(minutes: 61);
        _world.Rejects = step => step is BackupStep.CreateBackup;
        _world.Run(minutes: 60);
        (schedule.Spec.Archiving.Enabled, schedule.Spec.Retention.Last, schedule.Metadata.Generation) = (true, 1, 2);
        _world.Run();
        Assert.Equal("0100", History);
        Assert.Single(_world.All<V1Deployment>());
    }

    [Fact]
    public void Stuck_verifications_neither_accumulate_nor_block_retention()
    {
        _world.Hangs = task => task is VerifyTask;
        _world.AddSchedule(spec => (spec.Schedule, spec.DeadlineSeconds, spec.Retention.Last) = ("*/10 * * * *", 900, 1));
        _world.Run(minutes: 41);
        Assert.Equal(5, _world.Tasks.Count(task => task is VerifyTask));
        Assert.Equal("0030 0040", History);
    }

    [Fact]
    public void Disabling_the_archiver_does_not_shorten_the_recovery_window()
    {
        var schedule = StartArchiving();
        (schedule.Spec.Archiving.Enabled, schedule.Metadata.Generation) = (false, 2);
        _world.Run(minutes: 1);
        Assert.All(_world.Tasks.OfType<RetentionTask>(), task => Assert.Equal(7, task.Policy.RecoveryWindowDays));
    }

    private RaftBackupSchedule StartArchiving()
    {
        var schedule = _world.AddSchedule(spec => spec.Archiving.Enabled = true);
        _world.ArchiverStatus = new() { Archive = new(ArchiverState.Archiving) { RecoverableTo = _world.Now } };
        _world.Run(minutes: 1);
        Assert.Equal((true, "Archiving"), Condition(schedule.Status, Archiving));
        return schedule;
    }

    private int CountDamaged(string clusterId) => BackupSummary.Create(new(_world.All<RaftBackup>(), []), clusterId)!.Damaged;

    private RaftClusterStatus ClusterStatus()
    {
        var observation = new ClusterObservation { Backups = new(_world.All<RaftBackup>(), _world.All<RaftBackupSchedule>()) };
        return Planner.Plan(new DesiredState(_world.Cluster!), observation, _world.Now).Status;
    }
}
