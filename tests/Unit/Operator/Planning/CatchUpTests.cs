// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;

namespace Raft.Operator.Planning.Tests;

/// <summary>Tests members that take longer to catch up than any timeout.</summary>
public sealed class CatchUpTests
{
    private const long GiB = 1L << 30;

    [Fact]
    public void The_status_gives_the_bytes_and_then_the_entries_that_remain()
    {
        var cluster = Behind();

        var transfer = Observe(cluster, minutes: 0, entries: 90_000, bytes: 3 * GiB);
        var replay = Observe(cluster, minutes: 1, entries: 20_000);
        var done = Observe(cluster.WithPod(2, pod => pod with { Ready = true }), minutes: 1, entries: 10);

        Assert.Equal(3 * GiB, transfer.Status.Members![2].CatchUp!.RemainingBytes);
        Assert.Equal("waiting for store-2: 3072 MiB of a snapshot remain", transfer.Step.Reason);
        var remaining = replay.Status.Members![2].CatchUp!;
        Assert.Equal((20_000, null), (remaining.RemainingEntries, remaining.RemainingBytes));
        Assert.Equal("waiting for store-2: 20000 log entries remain", replay.Step.Reason);
        Assert.Null(done.Status.Members![2].CatchUp);
    }

    [Fact]
    public void An_outdated_pod_is_not_restarted_until_its_progress_ends()
    {
        var cluster = Behind().WithOutdatedPods(2);

        Assert.All(CatchUpSlowly(cluster), plan => Assert.IsType<Step.Wait>(plan.Step));

        Assert.Equal("store-2", Assert.IsType<Step.DeletePod>(Observe(cluster, minutes: 2, entries: 30_000).Step).Name);
    }

    [Fact]
    public void A_member_on_a_lost_node_is_not_removed_until_its_progress_ends()
    {
        var cluster = Behind().WithPod(2, pod => pod with { NodeLost = true, DeletionTimestamp = TestResources.Start });

        Assert.All(CatchUpSlowly(cluster), plan => Assert.IsType<Step.Wait>(plan.Step));

        Assert.IsType<Step.RemoveMember>(Observe(cluster, minutes: 2, entries: 30_000).Step);
    }

    [Fact]
    public void A_canary_is_not_rolled_back_until_its_progress_ends()
    {
        var cluster = Behind(spec => spec.Updates.AutoRollback = true).WithOutdatedPods(0, 1);
        var image = cluster.Desired.Template.Spec.Containers[0].Image;
        cluster.WithPod(2, pod => pod with { Image = image });
        foreach (var ordinal in new[] { 0, 1 })
            cluster.WithPod(ordinal, pod => pod with { Image = "raft-datastore:old" });
        cluster.Cluster.Status.CurrentImage = "raft-datastore:old";
        cluster.Cluster.Status.Upgrade = new() { From = "raft-datastore:old", To = image, State = UpgradeStates.Verifying };

        Assert.All(CatchUpSlowly(cluster), plan => Assert.Equal(UpgradeStates.Verifying, plan.Status.Upgrade!.State));

        Assert.Equal(UpgradeStates.RolledBack, Observe(cluster, minutes: 2, entries: 30_000).Status.Upgrade!.State);
    }

    [Fact]
    public void A_learner_that_makes_progress_is_never_stalled()
    {
        var cluster = Behind().WithMember(2, learner: true);

        Assert.All(CatchUpSlowly(cluster), plan =>
        {
            Assert.StartsWith("learner store-2 is catching up: ", plan.Step.Reason, StringComparison.Ordinal);
            Assert.Null(FindStall(plan));
        });
    }

    [Fact]
    public void Repeated_transfers_become_stalled()
    {
        var cluster = Behind();

        var plans = Enumerable.Range(0, 16)
            .Select(minute => Observe(cluster, minutes: 1, entries: 90_000, bytes: (3 - (minute % 4)) * GiB));

        Assert.Equal([.. Enumerable.Repeat<string?>(null, 13), .. Enumerable.Repeat("NotCatchingUp", 3)], plans.Select(FindStall));
    }

    [Fact]
    public void The_leaders_finding_that_a_member_is_too_slow_replaces_its_own_ailment()
    {
        var id = ObservationBuilder.Id(2);
        var cluster = Behind().WithStatus(2, applied: 1).WithReports(status => status with
        {
            Ailments = status.Ailments.Add(
                id, status.AppliedIndex == 1 ? new("MissingEntries", "none arrive") : new("TooSlow", "slow link")),
        });

        var status = cluster.Plan().Status;

        Assert.Equal("TooSlow", status.Members![2].Ailment);
        Assert.Equal("store-2: slow link", status.Condition(ConditionTypes.Stalled).Message);
    }

    private static ObservationBuilder Behind(Action<RaftClusterSpec>? configure = null) => new ObservationBuilder(
        TestResources.Cluster(configure: spec =>
        {
            spec.DisruptionBudget.Enabled = false;
            configure?.Invoke(spec);
        })).WithPod(2, pod => pod with { Ready = false });

    /// <summary>A transfer of an hour, during which the log grows, and a replay of half an hour.</summary>
    private static List<Plan> CatchUpSlowly(ObservationBuilder cluster) =>
    [
        Observe(cluster, minutes: 0, entries: 10_000),
        .. Enumerable.Range(1, 12).Select(step => Observe(cluster, minutes: 5, entries: 10_000 + (6_000 * step), bytes: (12 - step) * GiB)),
        .. Enumerable.Range(0, 60).Select(step => Observe(cluster, minutes: 0.5, entries: 90_000 - (1_000 * step) - 1_000)),
    ];

    private static Plan Observe(ObservationBuilder cluster, double minutes, int entries, long? bytes = null)
    {
        cluster.Now += TimeSpan.FromMinutes(minutes);
        cluster.WithStatus(0).WithStatus(2, applied: (ulong)(100_000 - entries));
        if (bytes is { } unsent)
            cluster.WithReports(status =>
                status with { UnsentSnapshotBytes = status.UnsentSnapshotBytes.SetItem(ObservationBuilder.Id(2), unsent) });
        var plan = cluster.Plan();
        cluster.Cluster.Status.Members = plan.Status.Members;
        return plan;
    }

    private static string? FindStall(Plan plan) =>
        plan.Status.Conditions!.FirstOrDefault(one => one.Type == ConditionTypes.Stalled)?.Reason;
}
