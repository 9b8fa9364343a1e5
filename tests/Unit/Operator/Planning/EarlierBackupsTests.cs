// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Planning.Reporting;
using Raft.Operator.Planning.Tests.Simulated;

namespace Raft.Operator.Planning.Tests;

/// <summary>A new cluster whose schedule uses the store <c>offsite</c>.</summary>
public sealed class EarlierBackupsTests
{
    private readonly OperatorSimulation _run = new(seed: 0, TestResources.Cluster());
    private readonly RaftBackupSchedule _schedule = new() { Spec = new() { StoreRef = new() { Name = "offsite" } } };
    private readonly Dictionary<string, RaftBackupStore> _stores = [];

    public EarlierBackupsTests()
    {
        _run.Cluster.Metadata.CreationTimestamp = TestResources.Start.UtcDateTime;
        _run.Hide = seen => seen with { Backups = new([], [_schedule]) { Stores = [.. _stores.Values] } };
    }

    private RaftClusterStatus Status => _run.Cluster.Status;

    [Fact]
    public void A_first_installation_waits_for_the_answer_of_its_store_and_needs_no_approval()
    {
        Answer("offsite", hasBackups: false, uid: "an earlier cluster");
        _run.Run(120);
        Assert.Null(Status.ClusterId);
        Assert.Null(Finding.Read(Status.Conditions, ConditionTypes.Stalled));
        Assert.Null(Status.Actions);

        Answer("offsite", hasBackups: false);

        _run.Settle();
    }

    [Fact]
    public void With_earlier_backups_no_empty_cluster_forms_and_the_listed_command_restores_them()
    {
        _run.Agent.Stored = [1, 2, 3];
        Answer("offsite", hasBackups: true);
        AssertStalled("EarlierBackups");
        Assert.Equal("True", Status.Condition(ConditionTypes.EarlierBackups).Status);

        CommandRunner.Run(_run, Status.FindAction(ActionKinds.RestoreBackup)!.Command);

        _run.Settle();
        Assert.Equal([1, 2, 3], _run.Kubernetes.Claims[0].Disk.Writes.Take(3));
    }

    [Fact]
    public void The_choice_shows_the_age_and_the_size_of_the_backups()
    {
        Answer("offsite", hasBackups: true);
        var end = TestResources.Start.UtcDateTime.AddHours(-5);
        var stored = new StoredClusterStatus { Namespace = "space", Name = "store", LastBackupAt = end.AddDays(-1), StoredBytes = 3 << 20 };
        _stores["offsite"].Status.Clusters = [stored with { Recoverable = new() { To = end } }];

        AssertStalled("EarlierBackups");

        const string Expected = "They end at 2025-12-31 19:00:00Z (5 hours ago), and take 3 MiB.";
        Assert.Contains(Expected, Status.Condition(ConditionTypes.Stalled).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("backups", "EarlierBackups")]
    [InlineData("backups in a copy", "EarlierBackups")]
    [InlineData("unreachable", "StoreUnreadable")]
    [InlineData("missing", "StoreUnreadable")]
    public void One_approval_starts_the_cluster_empty_and_ends_the_warning(string store, string reason)
    {
        if (store != "missing")
            Answer("offsite", hasBackups: store == "backups", isReachable: store != "unreachable");
        if (store == "backups in a copy")
        {
            _schedule.Spec.CopyTo = [new() { Name = "second" }];
            Answer("second", hasBackups: true);
        }

        AssertStalled(reason);

        CommandRunner.Run(_run, Status.FindAction(ActionKinds.StartEmpty)!.Command);

        _run.Settle();
        Assert.NotEqual(true, Finding.Read(Status.Conditions, ConditionTypes.EarlierBackups)?.Status);
    }

    [Fact]
    public void Neither_the_approval_of_another_resource_nor_that_of_a_promotion_starts_it_empty()
    {
        Answer("offsite", hasBackups: true);
        _run.Cluster.Metadata.Annotations = new Dictionary<string, string>
        {
            [Labels.ApproveEmptyStart] = "an earlier cluster",
            [Labels.ApproveStart] = $"{TestResources.Start:O}",
        };

        AssertStalled("EarlierBackups");
    }

    [Fact]
    public void A_manifest_can_always_start_empty_and_retained_data_needs_no_store()
    {
        Answer("offsite", hasBackups: true, isReachable: false);
        _run.ChangeSpec(spec => spec.Recovery.StartEmpty = true);
        _run.Settle();
        var id = Status.ClusterId;

        _run.Reapply();
        _run.ChangeSpec(spec => spec.Recovery.StartEmpty = null);

        _run.Settle();
        Assert.Equal(id, Status.ClusterId);
    }

    private void AssertStalled(string reason)
    {
        _run.Run(900);

        Assert.Null(Status.ClusterId);
        Assert.Equal(reason, Status.Condition(ConditionTypes.Stalled).Reason);
        Assert.Equal([reason], Remedies.FindProblems(Status).Select(problem => problem.Reason));
        Assert.Equal($"Stalled:{reason}", Status.Summary);
        AdviceCheck.Verify(Status, [.. Remedies.FindProblems(Status)]);
    }

    private void Answer(string name, bool hasBackups, bool isReachable = true, string uid = TestResources.ClusterUid) =>
        _stores[name] = new()
        {
            Metadata = new() { Name = name, Generation = 1 },
            Spec = new() { Volume = new() { ClaimName = "backups" } },
            Status = new()
            {
                ObservedGeneration = 1,
                Conditions = [new() { Type = BackupConditionTypes.Reachable, Status = $"{isReachable}", Message = "the probe has ended" }],
                Clusters = hasBackups ? [new() { Namespace = "space", Name = "store", ClusterId = "b0" }] : null,
                NewClusters = [new() { Uid = uid, HasBackups = hasBackups }],
            },
        };
}
