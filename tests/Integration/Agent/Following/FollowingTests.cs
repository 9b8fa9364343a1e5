// SPDX-License-Identifier: Apache-2.0

using System.Net;
using Google.Protobuf;
using Grpc.Core;
using Raft.Agent.Tests.Harness;
using Raft.Client;
using Raft.Processes;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using static Raft.Agent.Tests.Following.StandbyPair;

namespace Raft.Agent.Tests.Following;

[Trait("Needs", "programs")]
public sealed class FollowingTests
{
    [Fact]
    [Trait("Duration", "slow")]
    [Trait("Scenario", "standby")]
    public async Task Every_revision_equals_that_of_etcd_after_random_requests_a_large_delete_and_a_large_expiry()
    {
        await using var pair = new StandbyPair(isEtcd: true, standbySize: ScenarioSize.Select(1, 3));
        await pair.StartSourceAsync();
        var (history, source) = (new RandomHistory(seed: 7), pair.SourceCalls);
        async Task WriteAsync(int requests)
        {
            for (; requests > 0; requests--)
                await RandomHistory.SendAsync(history.Next(revision: 0, compacted: 0), source);
        }

        await WriteAsync(200);
        await Task.WhenAll(WriteAsync(600), pair.FollowAsync());
        for (var revision = await pair.AssertCaughtUpAsync(); revision > 0; revision--)
            Assert.True((await ListAsync(source, revision)).Kvs.Equals((await ListAsync(pair.StandbyCalls, revision)).Kvs), $"{revision}");
        await FillAsync(source, "deleted/", ScenarioSize.Select(20_000, 200_000));
        await new KV.KVClient(source).DeleteRangeAsync(new() { Key = Bytes("deleted/"), RangeEnd = Bytes("deleted0") });
        var lease = (await new Lease.LeaseClient(source).LeaseGrantAsync(new() { TTL = 5 })).ID;
        await FillAsync(source, "leased/", 10_000, lease);
        await pair.Standby.RestartAgentAsync();
        await WriteAsync(300);
        await Until.TrueAsync("the lease has expired", async () => !(await ListLeasesAsync(source)).ContainsKey(lease));
        var last = await pair.AssertCaughtUpAsync();

        await using (var own = WatchAsync(pair.StandbyCalls, last).GetAsyncEnumerator())
        {
            await foreach (var expected in WatchAsync(source, last))
                Assert.Equal(expected, await own.MoveNextAsync() ? own.Current : null);
            Assert.False(await own.MoveNextAsync());
        }

        var leases = await ListLeasesAsync(source);
        await pair.PromoteAsync("--stop-command", pair.StopCommand);
        Assert.Equal(leases, await ListLeasesAsync(pair.StandbyCalls));
        Assert.Equal(last + 1, await PutAsync(pair.StandbyCalls, "next"));
    }

    [Fact]
    public async Task A_standby_serves_only_serializable_reads_expires_no_lease_and_compacts_with_its_source()
    {
        await using var pair = new StandbyPair(isEtcd: true);
        await pair.StartSourceAsync();
        var (source, standby, member) = (pair.SourceCalls, pair.StandbyCalls, pair.Standby.Cluster.Members[0]);
        await pair.FollowAsync();
        var lease = (await new Lease.LeaseClient(source).LeaseGrantAsync(new() { TTL = 2 })).ID;
        await PutAsync(source, "leased", lease: lease);

        Assert.Matches("is a standby", await RejectionAsync(PutAsync(standby, "own")));
        Assert.Matches("is a standby", await RejectionAsync(new KV.KVClient(standby).RangeAsync(new() { Key = Bytes("a") }).ResponseAsync));
        Assert.Matches("is a standby", await RejectionAsync(new Sessions.SessionsClient(standby).OpenAsync(new()).ResponseAsync));
        Assert.Matches("renews no leases", await RejectionAsync(RenewAsync(standby, lease)));
        using var http = new HttpClient();
        foreach (var (path, isUp) in new[] { ("/health", false), ("/readyz", false), ("/livez", true), ("/readyz/follows_leader", true) })
            Assert.Equal(isUp, (await http.GetAsync(member.MetricsUrl + path)).StatusCode == HttpStatusCode.OK);
        Assert.Matches(@"\nraft_server_standby_lag_seconds \d", await http.GetStringAsync(member.MetricsUrl + "/metrics"));

        var revision = await PutAsync(source, "other");
        await pair.WaitAsync("the revision", status => status.Header.Revision == revision);
        await new KV.KVClient(source).CompactAsync(new() { Revision = revision });
        var started = DateTime.UtcNow;
        await Until.TrueAsync("the standby compacts, long after the TTL", async () => await RenewAsync(source, lease) > 0
            && (await pair.ReadAsync()).CompactedRevision == revision && DateTime.UtcNow > started.AddSeconds(4));

        await pair.PromoteAsync("--stop-command", pair.StopCommand);
        Assert.Equal(2, await RenewAsync(standby, lease));
        Assert.Equal(HttpStatusCode.OK, (await http.GetAsync(member.MetricsUrl + "/readyz")).StatusCode);
        await Until.TrueAsync("the lease expires", async () => (await ListAsync(standby)).Count == 1);
        Assert.Equal(0, await pair.Standby.Agent.WaitForExitAsync());
    }

    [Theory]
    [InlineData("compacted", "has compacted its history")]
    [InlineData("replaced", "but the source was")]
    [InlineData("restored", "so it was restored")]
    [InlineData("restored and ahead", "was restored or replaced")]
    public async Task A_standby_that_cannot_follow_keeps_its_data_and_can_be_promoted_by_force(string accident, string expected)
    {
        await using var pair = new StandbyPair(isEtcd: true);
        await pair.StartSourceAsync();
        await pair.FollowAsync();
        await FillAsync(pair.SourceCalls, "kept/", keys: 500);
        var revision = await pair.AssertCaughtUpAsync();
        Assert.Matches("has responded", (await pair.PromoteAsync(expected: 75, "--force")).Error);
        await pair.Standby.Agent.KillAsync();

        // The same flags lead to the same cluster ID, as in a restore.
        if (accident != "compacted")
        {
            var member = pair.Source.Members[0];
            await member.Process!.DisposeAsync();
            Directory.Delete(member.DataDirectory, recursive: true);
            pair.Source.Start(member, options: accident == "replaced" ? ["--initial-cluster-token=other"] : []);
            await AwaitWriteAsync(pair.SourceCalls);
        }

        if (accident != "restored")
            await FillAsync(pair.SourceCalls, "other/", keys: 1_000);
        if (accident == "compacted")
            await new KV.KVClient(pair.SourceCalls).CompactAsync(new() { Revision = revision + 5 });
        await pair.Standby.RestartAgentAsync();

        Assert.Contains(expected, (await pair.WaitAsync("a stall", static status => status.State.Stall is not null)).State.Stall);
        Assert.Matches("is stalled", (await pair.PromoteAsync(expected: 75)).Error);
        Assert.Matches("has responded.*is stalled", (await pair.PromoteAsync(expected: 75, "--force")).Error);
        await (accident == "replaced" ? pair.Standby.Agent : pair.Source.Members[0].Process!).KillAsync();
        await pair.WaitAsync("silence", static status => !status.State.HasSourceAt(status.NowUnixMs));
        Assert.Matches("may be lost. The source must stay off", (await pair.PromoteAsync("--force")).Error);
        Assert.Equal(500, (await ListAsync(pair.StandbyCalls)).Count);
        RevisionAssert.HasJumped(await PutAsync(pair.StandbyCalls, "next"));
        Assert.Matches("compacted", await RejectionAsync(ListAsync(pair.StandbyCalls, revision)));
    }

    [Fact]
    [Trait("Duration", "slow")]
    public async Task A_restarted_agent_continues_the_comparison()
    {
        await using var pair = new StandbyPair(isEtcd: true);
        await pair.StartSourceAsync();
        await FillAsync(pair.SourceCalls, "key/", keys: 20_000);
        await using var relay = new TcpRelay(pair.Source.Members[0].ClientPort) { RoundTrip = TimeSpan.FromMilliseconds(200) };
        await pair.StartAgentAsync(relay.Url);
        await pair.WaitAsync("progress", static status => status.State.Report.Comparison?.ComparedKeys > 0);
        await pair.Standby.Agent.KillAsync();
        Assert.Matches(@"\d+ of 20000 keys have been compared", (await pair.PromoteAsync("--dry-run")).Output);

        // A comparison that began again would report more keys than exist.
        await pair.Standby.RestartAgentAsync();
        await pair.WaitAsync("the comparison", static status => status.State.Report switch
        {
            { Comparison: { } progress } when progress.ComparedKeys + progress.RemainingKeys != 20_000 =>
                throw new InvalidOperationException($"{progress}"),
            var report => report.IsCompared,
        });
    }

    [Fact]
    public async Task The_import_names_a_missing_role_and_a_small_quota_and_never_changes_a_cluster_with_data()
    {
        await using var pair = new StandbyPair(isEtcd: true, standbyFlags: "--quota-backend-bytes=1048576");
        await pair.StartSourceAsync();
        await FillAsync(pair.SourceCalls, new('k', 200), keys: 10_000);
        await pair.EnableAuthenticationAsync();
        await new Auth.AuthClient(pair.SourceCalls).UserAddAsync(new() { Name = "reader", Password = "secret" });
        async Task<string> FailAsync(params string[] flags)
        {
            await pair.Standby.StartAgentAsync(pair.Source.Endpoints, flags);
            Assert.NotEqual(0, await pair.Standby.Agent.WaitForExitAsync());
            return pair.Standby.Agent.Output;
        }

        Assert.Matches("needs the root role", await FailAsync("--source-user=reader:secret"));
        Assert.Matches("Raise --quota-backend-bytes", await FailAsync("--source-user=root:secret"));
        var member = pair.Standby.Cluster.Members[0];
        await member.Process!.DisposeAsync();
        pair.Standby.Cluster.Start(member);
        await AwaitWriteAsync(pair.StandbyCalls);
        Assert.Matches("is not a standby, and was not changed", await FailAsync("--source-user=root:secret"));
        Assert.Equal(1, (await ListAsync(pair.StandbyCalls)).Count);
    }

    [Fact]
    [Trait("Duration", "slow")]
    public async Task A_standby_still_follows_after_a_recovery_but_its_restored_backup_is_an_ordinary_cluster()
    {
        await using var pair = new StandbyPair(isEtcd: true, standbySize: 2);
        await pair.StartSourceAsync();
        await pair.FollowAsync();
        var (cluster, survivor) = (pair.Standby.Cluster, pair.Standby.Cluster.Members[0]);
        await cluster.Members[1].Process!.KillAsync();
        await survivor.Process!.DisposeAsync();
        cluster.Start(survivor, options: "--force-new-cluster");
        await PutAsync(pair.SourceCalls, "after the recovery");
        await pair.AssertCaughtUpAsync();

        var (store, file) = (Directory.CreateDirectory($"{cluster.Folder}/store").FullName, $"{cluster.Folder}/restored.db");
        await CommandRun.OfAsync([], ["backup", "--endpoints", survivor.ClientUrl, "--store", store]);
        await CommandRun.OfAsync([], ["restore", "--store", store, file]);
        await using var restored = await Commands.CommandTests.RestoreClusterAsync(file, size: 1);
        RevisionAssert.HasJumped(await PutAsync(pair.Connect(restored), "next"));
    }

    [Fact]
    [Trait("Duration", "slow")]
    public async Task An_agent_that_waits_for_a_member_continues_after_a_recovery_and_adds_it()
    {
        await using var pair = new StandbyPair(isEtcd: true, standbySize: 3);
        await pair.StartSourceAsync();
        await pair.FollowAsync();
        var (cluster, survivor, removed) = (pair.Standby.Cluster, pair.Standby.Cluster.Members[0], pair.Standby.Cluster.Members[2]);
        await removed.Process!.KillAsync();
        var members = new Cluster.ClusterClient(cluster.GetChannel(survivor));
        await Until.NoProblemAsync("the removal", TimeSpan.FromMinutes(1), async stop =>
        {
            if ((await members.MemberListAsync(new(), cancellationToken: stop)).Members.SingleOrDefault(IsRemoved) is { } member)
                await members.MemberRemoveAsync(new() { ID = member.ID }, cancellationToken: stop);
            return null;
        });
        await pair.Standby.RestartAgentAsync();
        var waiting = $"Waiting for the member {removed.PeerUrl}";
        await Until.TrueAsync("the agent waits", () => pair.Standby.Agent.Output.Contains(waiting, StringComparison.Ordinal));
        var before = (await pair.WaitAsync("a response", static _ => true)).Header.ClusterId;

        await cluster.Members[1].Process!.KillAsync();
        await survivor.Process!.DisposeAsync();
        cluster.Start(survivor, options: "--force-new-cluster");
        Directory.Delete(removed.DataDirectory, recursive: true);
        cluster.Start(removed, "await");

        await cluster.WaitUntilReadyAsync(removed);
        await PutAsync(pair.SourceCalls, "after the recovery");
        await pair.AssertCaughtUpAsync();
        await pair.WaitAsync("the new ID", status => status.Header.ClusterId != before);

        bool IsRemoved(Member member) => member.PeerURLs.Contains(removed.PeerUrl);
    }

    [Fact]
    public async Task The_archive_of_a_standby_restores_a_revision_that_shares_its_entry_with_later_ones()
    {
        await using var pair = new StandbyPair(isEtcd: true);
        await pair.StartSourceAsync();
        await pair.FollowAsync();
        var folder = pair.Standby.Cluster.Folder;
        string[] store = ["--store", Directory.CreateDirectory($"{folder}/store").FullName];
        await CommandRun.OfAsync([], ["backup", "--endpoints", pair.Standby.Cluster.Endpoints, .. store]);
        await using var archiver = ChildProcess.Start(
            AgentProcess.ProgramPath, ["archive", "--endpoints", pair.Standby.Cluster.Endpoints, "--max-delay=1s", .. store]);
        await pair.Standby.Agent.KillAsync();
        var revisions = await Task.WhenAll(Enumerable.Range(0, 20).Select(number => PutAsync(pair.SourceCalls, $"key-{number}")));
        await pair.Standby.RestartAgentAsync();

        var (target, run) = (revisions.Min() + 10, (CommandRun?)null);
        await Until.TrueAsync("the archive has the revision", async () => (run = await CommandRun.OfAsync(
            [], ["restore", $"{folder}/{Guid.NewGuid()}", $"--revision={target}", "--bump-revision=0", "-o=json", .. store], null))
            .Json["restore"] is not null);

        Assert.Equal(target, (long)run!.Json["restore"]!["revision"]!);
    }

    /// <summary>Renews the lease after each transaction, so that it expires only with all its keys.</summary>
    private static async Task FillAsync(CallInvoker cluster, string prefix, int keys, long lease = 0)
    {
        foreach (var numbers in Enumerable.Range(0, keys).Chunk(128))
        {
            var puts = numbers.Select(number => new RequestOp { RequestPut = new() { Key = Bytes($"{prefix}{number}"), Lease = lease } });
            await new KV.KVClient(cluster).TxnAsync(new() { Success = { puts } });
            Assert.True(lease == 0 || await RenewAsync(cluster, lease) > 0);
        }
    }

    private static async Task<Dictionary<long, long>> ListLeasesAsync(ClusterClient cluster)
    {
        var (client, leases) = (new Lease.LeaseClient(cluster), new Dictionary<long, long>());
        foreach (var lease in (await client.LeaseLeasesAsync(new())).Leases)
            leases[lease.ID] = (await client.LeaseTimeToLiveAsync(new() { ID = lease.ID })).GrantedTTL;
        return leases;
    }

    /// <summary>Returns all events with their previous pairs, from the first revision to the last.</summary>
    private static async IAsyncEnumerable<Event> WatchAsync(ClusterClient cluster, long last)
    {
        using var watch = new Watch.WatchClient(cluster).Watch();
        var all = ByteString.CopyFrom(0);
        var create = new WatchCreateRequest { Key = all, RangeEnd = all, StartRevision = 2, PrevKv = true };
        await watch.RequestStream.WriteAsync(new() { CreateRequest = create });
        await foreach (var response in watch.ResponseStream.ReadAllAsync())
        {
            foreach (var change in response.Events)
                yield return change;
            if (response.Events.LastOrDefault()?.Kv.ModRevision == last)
                yield break;
        }
    }
}
