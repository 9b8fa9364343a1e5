// SPDX-License-Identifier: Apache-2.0

using System.Text.Json.Nodes;
using Grpc.Core;
using Raft.Agent.Tests.Commands;
using Raft.Agent.Tests.Following;
using Raft.Agent.Tests.Harness;
using Raft.Agent.Tests.Mirroring;
using Raft.AgentApi;
using Raft.Processes;
using Raft.Protocol;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using static Raft.Agent.Tests.Mirroring.MirroredClusters;

namespace Raft.Agent.Tests.Moving;

/// <summary>The command <c>raise-revision</c>, and a raised cluster with backups, standbys and the mirror.</summary>
public sealed class RaisedClusterTests
{
    private const long Trillion = 1_000_000_000_000;

    /// <summary>The clock reaches this revision in 2045.</summary>
    private const long Ahead = 80 * Trillion;

    private static long Clock => RevisionJump.RevisionAt(DateTimeOffset.UtcNow);

    [Fact]
    public async Task An_empty_cluster_is_raised_once_and_not_by_a_dry_run()
    {
        await using var source = await LocalCluster.StartAsync(1);
        await using var target = await LocalCluster.StartAsync(3);
        await target.Members[0].Process!.KillAsync();
        await target.WaitForLeaderAsync();
        var survivor = new KV.KVClient(target.GetChannel(target.Members[1]));

        Assert.Contains("Would raise the revision from 1 to ", await RaiseRun.OfAsync(target, ["--above=5", "--dry-run"]));
        Assert.Equal(1, await ReadRevisionAsync(survivor));
        var before = Clock;
        var output = await RaiseRun.AboveAsync(target, source);
        var repeated = JsonNode.Parse(await RaiseRun.OfAsync(target, ["--above", " 999000000000 ", "-w", "json"]))!;

        var raised = await ReadRevisionAsync(survivor);
        Assert.InRange(raised, before, Clock);
        Assert.Equal($"Raised the revision from 1 to {raised}.", output.Trim());
        Assert.Equal((false, $"{raised}"), ((bool)repeated["needsRaise"]!, (string?)repeated["revision"]));
        var beyondClock = await RaiseRun.OfAsync(target, [$"--above={Ahead}"]);
        Assert.Matches($"to {Ahead + RevisionJump.Margin}.*until 2045-.*explicit --bump-revision", beyondClock);
    }

    [Fact]
    public async Task A_cluster_with_keys_keeps_its_history_unless_the_flag_is_given()
    {
        await using var target = await LocalCluster.StartAsync(1);
        await Keys(target).PutAsync(new() { Key = Bytes("a"), Value = Bytes("1") });

        Assert.Matches("1 keys.*needs --discard-history", await RaiseRun.OfAsync(target, ["--above=5", "--dry-run"]));
        var refusal = await RaiseRun.OfAsync(target, ["--above=5"], expected: 1);
        Assert.Matches("(?s)discards their history.*add --discard-history", refusal);
        Assert.Equal(2, await ReadRevisionAsync(Keys(target)));

        await RaiseRun.OfAsync(target, ["--above=5", "--discard-history"]);
        Assert.InRange(await ReadRevisionAsync(Keys(target)), Trillion, Clock);
        Assert.Equal(["a=1 0"], await ListAsync(Keys(target)));
    }

    [Fact]
    public async Task A_write_after_the_check_stops_the_raise()
    {
        await using var target = await LocalCluster.StartAsync(1);
        var calls = target.GetChannel(target.Members[0]).CreateCallInvoker();
        var raise = await Client.Commands.RevisionRaise.PlanAsync(calls, above: 5, default);
        await Keys(target).PutAsync(new() { Key = Bytes("a") });

        var refusal = await Assert.ThrowsAsync<RpcException>(() => raise.ExecuteAsync(calls, mayDiscardHistory: false, default));

        Assert.Equal((StatusCode.FailedPrecondition, 2), (refusal.StatusCode, await ReadRevisionAsync(Keys(target))));
    }

    [Fact]
    public async Task A_source_without_a_quorum_does_not_count_as_current()
    {
        await using var source = await LocalCluster.StartAsync(2);
        await using var target = await LocalCluster.StartAsync(1);
        await source.Members[1].Process!.KillAsync();

        var refusal = await RaiseRun.OfAsync(target, ["--above", source.Members[0].ClientUrl], expected: 64);

        Assert.Contains("cannot read the revision", refusal);
    }

    [Fact]
    public async Task A_mistake_in_the_source_changes_nothing()
    {
        await using var target = await LocalCluster.StartAsync(1);
        (string Above, string Message)[] mistakes =
        [
            ("0", "invalid revision"), ("1,000", "without separators"), ("9007199254740993", "invalid revision"), ("", "invalid revision"),
            ("old", "expected a revision, or an http"), (target.Endpoints, "names the cluster itself"),
            ($"http://127.0.0.1:{FreePort.Take()}", "cannot read the revision"),
        ];

        foreach (var (above, message) in mistakes)
            Assert.Contains(message, await RaiseRun.OfAsync(target, ["--above", above], expected: 64));

        Assert.Equal(1, await ReadRevisionAsync(Keys(target)));
    }

    [Fact]
    public async Task A_new_standby_follows_a_raised_cluster_and_neither_it_nor_its_frozen_source_can_be_raised()
    {
        await using var pair = new StandbyPair(isEtcd: false);
        await pair.StartSourceAsync();
        await RaiseRun.OfAsync(pair.Source, ["--above=5"]);
        await pair.FollowAsync();
        var revision = await StandbyPair.PutAsync(pair.SourceCalls, "a");
        string[] flags = [$"--above={Ahead}", "--discard-history"];

        Assert.Equal(revision, await pair.AssertCaughtUpAsync());
        Assert.Contains("is a standby", await RaiseRun.OfAsync(pair.Standby.Cluster, flags, expected: 1));
        await pair.PromoteAsync();
        Assert.Contains("frozen source", await RaiseRun.OfAsync(pair.Source, flags, expected: 1));
        Assert.Contains("Raised", await RaiseRun.OfAsync(pair.Standby.Cluster, flags));
    }

    [Fact]
    [Trait("Duration", "slow")]
    public async Task A_standby_follows_raises_and_its_forced_promotion_stays_above_them()
    {
        await using var pair = new StandbyPair(isEtcd: false);
        await pair.StartSourceAsync();
        await StandbyPair.PutAsync(pair.SourceCalls, "before");
        await pair.FollowAsync();
        await pair.Standby.Cluster.WaitForLatestVersionAsync();

        // The source stays idle after the first raise, and is written to after the second.
        await RaiseRun.OfAsync(pair.Source, ["--above=5", "--discard-history"]);
        await pair.AssertCaughtUpAsync();
        await RaiseRun.OfAsync(pair.Source, [$"--above={Ahead}", "--discard-history"]);
        await StandbyPair.PutAsync(pair.SourceCalls, "after");
        var seen = await pair.AssertCaughtUpAsync();
        await pair.Source.Members[0].Process!.KillAsync();
        await pair.WaitAsync("the source is silent", status => !status.State.HasSourceAt(status.NowUnixMs));
        await pair.PromoteAsync("--force");

        Assert.True(await MustListAgainAsync(pair.Standby.Cluster, seen + 1000));
    }

    [Fact]
    public async Task A_standby_of_a_source_that_has_never_been_written_to_follows_a_raise()
    {
        await using var pair = new StandbyPair(isEtcd: false);
        await pair.StartSourceAsync();
        await pair.FollowAsync();
        await pair.Standby.Cluster.WaitForLatestVersionAsync();

        await RaiseRun.OfAsync(pair.Source, ["--above=5"]);
        var revision = await StandbyPair.PutAsync(pair.SourceCalls, "after");

        Assert.Equal(revision, await pair.AssertCaughtUpAsync());
    }

    [Theory]
    [Trait("Duration", "slow")]
    [InlineData("put")]
    [InlineData("delete")]
    public async Task A_standby_that_has_missed_a_write_before_a_raise_stalls_instead_of_skipping_it(string missed)
    {
        await using var pair = new StandbyPair(isEtcd: false);
        await pair.StartSourceAsync();
        var revision = await StandbyPair.PutAsync(pair.SourceCalls, "a");
        await pair.FollowAsync();
        await pair.Standby.Cluster.WaitForLatestVersionAsync();
        await pair.Standby.Agent.KillAsync();
        if (missed == "put")
            await StandbyPair.PutAsync(pair.SourceCalls, "a", "2");
        else
            await Keys(pair.Source).DeleteRangeAsync(new() { Key = Bytes("a") });
        await RaiseRun.OfAsync(pair.Source, ["--above=5", "--discard-history"]);

        await pair.StartAgentAsync();

        Assert.Equal(revision, (await pair.WaitAsync("a stall", status => status.State.Stall is not null)).Header.Revision);
    }

    [Fact]
    public async Task A_restore_to_a_time_before_or_after_a_raise_makes_watchers_list_again()
    {
        await using var scenario = await BackupScenario.StartAsync();
        long before, seen;
        await using (var archiver = scenario.StartArchiver())
        {
            await scenario.BackUpAsync("first");
            before = (await scenario.PutAsync("before")).Header.Revision;
            await RaiseRun.OfAsync(scenario.Cluster, ["--above=5", "--discard-history"]);
            await scenario.Writers.WaitForWritesAsync();
            await scenario.Writers.StopAsync();
            seen = (await scenario.WaitUntilArchivedAsync(archiver)).Revision;
        }

        await using (var latest = await RestoreAsync("latest.db"))
        {
            await scenario.Writers.AssertContainedAsync(latest.GetChannel(latest.Members[0]), seen);
            Assert.True(await MustListAgainAsync(latest, seen));
        }

        await using (var earlier = await RestoreAsync("earlier.db", "--revision", $"{before}"))
            Assert.True(await MustListAgainAsync(earlier, seen));

        await CommandRun.OfAsync(CommandRun.VariablesOf(scenario), ["backup"]);
        await CommandRun.OfAsync(CommandRun.VariablesOf(scenario), ["verify"]);

        async Task<LocalCluster> RestoreAsync(string name, params string[] flags)
        {
            var file = Path.Combine(scenario.Cluster.Folder, name);
            await CommandRun.OfAsync(CommandRun.VariablesOf(scenario), ["restore", file, .. flags]);
            return await CommandTests.RestoreClusterAsync(file, size: 1);
        }
    }

    [Theory]
    [InlineData(Trillion, false)]
    [InlineData(Trillion, true)]
    [InlineData(1_000_000_001, false)] // as after a recovery
    public async Task The_mirror_refuses_a_raised_target(long revision, bool hasKeys)
    {
        await using var source = await LocalCluster.StartAsync(1);
        await using var target = await LocalCluster.StartAsync(1);
        await RaiseToAsync(target, revision);
        if (hasKeys)
            await Keys(target).PutAsync(new() { Key = Bytes("tenant") });

        await RunningMirror.ExpectFailureAsync(Mirror(source, target), "Start again with a new cluster, and do not raise it");
        await RunningMirror.ExpectFailureAsync(Mirror(source, target) with { Cutover = true }, "has already been raised");
    }

    [Theory]
    [Trait("Duration", "slow")]
    [InlineData(1, false)]
    [InlineData(Trillion, true)]
    [InlineData(Trillion - 1_000_000_000, true)]
    public async Task The_mirror_raises_its_own_target_and_a_repeated_cutover_writes_nothing(long sourceRevision, bool hasKeys)
    {
        await using var source = await LocalCluster.StartAsync(1);
        await using var target = await LocalCluster.StartAsync(1);
        await RaiseToAsync(source, sourceRevision);
        if (hasKeys)
            await Keys(source).PutAsync(new() { Key = Bytes("a") });
        await using (var mirror = new RunningMirror(Mirror(source, target)))
            await mirror.WaitForRevisionAsync(1);
        var refusal = await RaiseRun.OfAsync(target, ["--above=5", "--discard-history"], expected: 1);
        Assert.Matches("target of a mirror.*canceled, delete the key raft.io/mirror", refusal);

        await RunningMirror.CompleteAsync(Mirror(source, target) with { Cutover = true });
        var revision = await ReadRevisionAsync(Keys(target));
        await source.Members[0].Process!.KillAsync();
        if (hasKeys)
            await Keys(target).CompactAsync(new() { Revision = revision });
        await RunningMirror.CompleteAsync(Mirror(source, target) with { Cutover = true });

        Assert.True(revision > sourceRevision + 1_000_000_000);
        Assert.Equal(revision, await ReadRevisionAsync(Keys(target)));
    }

    private static KV.KVClient Keys(LocalCluster cluster) => new(cluster.GetChannel(cluster.Members[0]));

    private static MirrorTask Mirror(LocalCluster source, LocalCluster target) =>
        new(BackupScenario.Access(source.Members), BackupScenario.Access(target.Members));

    private static async Task RaiseToAsync(LocalCluster cluster, long revision) =>
        await new Migration.MigrationClient(cluster.GetChannel(cluster.Members[0])).RaiseRevisionAsync(new() { Revision = revision });

    private static async Task<long> ReadRevisionAsync(KV.KVClient keys) =>
        (await keys.RangeAsync(new() { Key = Bytes("-") })).Header.Revision;

    private static async Task<bool> MustListAgainAsync(LocalCluster cluster, long seenRevision)
    {
        using var watch = new Watch.WatchClient(cluster.GetChannel(cluster.Members[0])).Watch(deadline: DateTime.UtcNow.AddMinutes(1));
        await watch.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = Bytes("a"), StartRevision = seenRevision + 1 } });
        var resumed = await watch.ResponseStream.ReadAllAsync().FirstAsync(response => !response.Created);
        return resumed is { Canceled: true, CompactRevision: > 0 };
    }
}
