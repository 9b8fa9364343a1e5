// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Protocol.V1;
using static Raft.Server.Tests.Backups.BackupClient;

namespace Raft.Server.Tests.Backups;

public sealed class ForceNewClusterTests
{
    private const ulong NewClusterId = 0xC2;
    private const ulong NewMemberId = 0xA2;
    private const long Bump = 1_000_000;

    /// <summary>Short timeouts, because ForceNewCluster requires ten election timeouts without a leader.</summary>
    private static readonly string[] ShortTimeouts = ["--heartbeat-interval=10", "--election-timeout=50"];

    [Fact]
    [Trait("Scenario", "Q4")]
    public async Task The_survivor_keeps_its_entire_log_and_rejects_former_members()
    {
        await using var cluster = await LocalCluster.StartAsync(size: 3);
        var (survivor, writers) = await LoseQuorumAsync(cluster);
        using var client = new BackupClient(survivor);
        var request = await CreateRequestAsync(client);
        using var watch = client.Watches.Watch(deadline: Deadline);
        await watch.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = Bytes("watched") } });

        await WaitUntilLeaderlessAsync(client, request);
        await RejectAsync(client, new(request) { LastLogTerm = request.LastLogTerm + 1 });
        await RejectAsync(client, new(request) { LastLogIndex = request.LastLogIndex - 1 });
        await RejectAsync(client, new(request) { ClusterId = 1 });
        await RejectAsync(client, new(request) { MemberId = 1 });
        await RejectAsync(client, new(request) { NewClusterId = request.ClusterId }, StatusCode.InvalidArgument);
        await Task.WhenAll(ForceAsync(client, request), ForceAsync(client, request));

        await AssertFailsAsync(StatusCode.Unavailable, watch.ResponseStream.MoveNext());
        await AssertRecoveredAsync(client, request, writers);
        await RejectAsync(client, new(request) { NewClusterId = NewClusterId + 1 });

        // The former members return one at a time. Together they would form a quorum, and only fencing prevents that.
        foreach (var former in cluster.Members.Where(member => member != survivor))
        {
            using var probe = new BackupClient(former);
            cluster.Start(former, options: ShortTimeouts);
            await probe.WaitUntilListeningAsync();
            await Until.TrueAsync("the former member is rejected", () => former.Process!.Output.Contains("cluster c2"));
            using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
            for (var count = 0; count < (IsFullSize ? 100 : 5) && await timer.WaitForNextTickAsync(); count++)
            {
                Assert.Equal((0UL, NewMemberId), ((await probe.GetStatusAsync()).Leader, (await client.GetStatusAsync()).Leader));
                await client.PutAsync("probe");
            }

            await former.Process!.KillAsync();
        }

        cluster.Members.RemoveAll(member => member != survivor);
        using var learner = new BackupClient(await cluster.AddLearnerAsync());
        var commit = (await client.GetStatusAsync()).CommitIndex;
        await learner.WaitForStatusAsync("a new member catches up", status => status.AppliedIndex >= commit);
        Assert.Equal(0, await survivor.Process!.TerminateAsync());
    }

    [Fact]
    [Trait("Scenario", "Q4")]
    public async Task A_member_of_a_fenced_cluster_does_not_run_and_keeps_its_data()
    {
        await using var cluster = await LocalCluster.StartAsync(size: 1);
        var member = cluster.Members[0];
        using var client = new BackupClient(member);
        await client.PutAsync("key");
        var identity = (await client.GetStatusAsync()).Identity;
        var fence = $"--fenced-cluster-ids=c2,{identity.ClusterId:x}";
        await member.Process!.KillAsync();

        cluster.Start(member, options: fence);
        Assert.Equal(65, await member.Process.WaitForExitAsync());
        Assert.Contains("--fenced-cluster-ids", member.Process.Output);

        // Under the operator, the process keeps running and reports its identity.
        cluster.Start(member, "await", fence);
        await client.WaitUntilListeningAsync();
        var status = await client.GetStatusAsync();
        Assert.Equal((identity, 0UL), (status.Identity, status.Term));
        Assert.Contains("a recovery has replaced", (await AssertFailsAsync(StatusCode.Unavailable, client.ListAsync())).Status.Detail);
        await member.Process.KillAsync();

        cluster.Start(member, options: "--fenced-cluster-ids=c2");
        await cluster.WaitUntilReadyAsync();
        await client.WaitUntilListeningAsync();
        Assert.Contains("key", await client.ListAsync());
    }

    [Fact]
    [Trait("Scenario", "Q5")]
    public async Task A_survivor_that_is_killed_during_the_call_recovers_with_the_same_result()
    {
        await using var cluster = await LocalCluster.StartAsync(size: 2);
        var (survivor, writers) = await LoseQuorumAsync(cluster);
        using var client = new BackupClient(survivor);
        var request = await CreateRequestAsync(client);
        var saved = Path.Combine(cluster.Folder, "saved");
        await survivor.Process!.KillAsync();
        Directory.Move(survivor.DataDirectory, saved);

        // Kill the member as soon as it creates one of these paths. DirectoryReplacementTests covers a crash at each individual rename.
        string[] steps = IsFullSize
            ? ["", "log", "store", "store/CURRENT", "staging", "identity.tmp", "identity", "log.replaced", "store.replaced"]
            : ["identity"];
        foreach (var step in steps)
        {
            await using (var copy = ChildProcess.Start("cp", ["-R", saved, survivor.DataDirectory]))
                Assert.Equal(0, await copy.WaitForExitAsync());
            await RestartAsync();
            await WaitUntilLeaderlessAsync(client, request);

            var call = ForceAsync(client, request);
            var path = Path.Combine(survivor.DataDirectory, "restoring", step);
            while (!Path.Exists(path) && !call.IsCompleted)
                Thread.Yield();
            await RestartAsync();
            await call.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

            await RetryAsync(survivor, client, request);
            await AssertRecoveredAsync(client, request, writers);
            await survivor.Process.KillAsync();
            Directory.Delete(survivor.DataDirectory, recursive: true);
        }

        async Task RestartAsync()
        {
            await survivor.Process.KillAsync();
            cluster.Restart(survivor);
            await client.WaitUntilListeningAsync();
        }
    }

    [Fact]
    public async Task A_learner_can_form_a_cluster_only_after_losing_contact_with_its_leader()
    {
        using var log = new Auditing.AuditFile();
        await using var cluster = await LocalCluster.StartAsync(
            size: 1, ["--heartbeat-interval=20", "--election-timeout=300", .. log.Options("administration")]);
        using var leader = new BackupClient(cluster.Members[0]);
        var learner = await cluster.AddLearnerAsync();
        using var client = new BackupClient(learner);
        await leader.PutAsync("key");
        var commit = (await leader.GetStatusAsync()).CommitIndex;
        await client.WaitForStatusAsync("the learner catches up", status => status.AppliedIndex >= commit);
        Assert.Contains("has had a leader", await RejectAsync(leader, await CreateRequestAsync(leader)));
        Assert.Contains("has had a leader", await RejectAsync(client, await CreateRequestAsync(client)));

        await cluster.Members[0].Process!.SuspendAsync();
        await WaitUntilLeaderlessAsync(client, await CreateRequestAsync(client));
        await ForceAsync(client, await CreateRequestAsync(client));

        Assert.Contains("key", await client.ListAsync());
        var recovery = await log.AwaitAsync("Bootstrap/ForceNewCluster", line => (string?)line["result"] == "ok");
        Assert.Equal($"{NewClusterId:x16}", (string?)recovery["target"]!["cluster"]);
    }

    /// <summary>Kills the followers during writes, and restarts the leader with an uncommitted entry at the end of its log.</summary>
    private static async Task<(LocalMember Survivor, BackgroundPuts Writers)> LoseQuorumAsync(LocalCluster cluster)
    {
        var leader = await cluster.WaitForLeaderAsync();
        using var client = new BackupClient(leader);
        await using var writers = new BackgroundPuts(client);
        await writers.WaitForMoreAsync();
        var killed = Task.WhenAll(cluster.Members.Where(member => member != leader).Select(member => member.Process!.KillAsync()));
        var uncommitted = client.PutAsync("uncommitted");
        await killed;
        await client.WaitForStatusAsync("the leader steps down", status => status.Leader == 0);
        await leader.Process!.KillAsync();
        await Assert.ThrowsAsync<RpcException>(() => uncommitted);
        await writers.DisposeAsync();
        cluster.Start(leader, options: ShortTimeouts);
        await client.WaitUntilListeningAsync();
        var restarted = await client.GetStatusAsync();
        Assert.True(restarted.LastLogIndex > restarted.CommitIndex);
        return (leader, writers);
    }

    private static async Task AssertRecoveredAsync(BackupClient client, ForceNewClusterRequest request, BackgroundPuts writers)
    {
        var keys = await client.ListAsync();
        writers.AssertContainedIn(keys);
        Assert.Contains("uncommitted", keys);
        var revision = await client.PutAsync("new");
        Assert.Equal(keys.Values.Max() + Bump + 1, revision);

        await ForceAsync(client, request);
        Assert.Equal(revision + 1, await client.PutAsync("new"));
        var list = await client.Cluster.MemberListAsync(new());
        Assert.Equal((NewClusterId, NewMemberId), (list.Header.ClusterId, Assert.Single(list.Members).ID));
    }

    private static async Task<ForceNewClusterRequest> CreateRequestAsync(BackupClient client)
    {
        var status = await client.GetStatusAsync();
        return new()
        {
            ClusterId = status.Identity.ClusterId,
            MemberId = status.Identity.MemberId,
            LastLogTerm = status.LastLogTerm,
            LastLogIndex = status.LastLogIndex,
            NewClusterId = NewClusterId,
            NewMemberId = NewMemberId,
            RevisionBump = Bump,
        };
    }

    private static async Task ForceAsync(BackupClient client, ForceNewClusterRequest request) =>
        await client.Bootstrap.ForceNewClusterAsync(request, deadline: Deadline);

    private static Task RetryAsync(LocalMember member, BackupClient client, ForceNewClusterRequest request) =>
        LocalCluster.WaitUntilAsync("the call succeeds", member, async () =>
        {
            await ForceAsync(client, request);
            return true;
        });

    private static async Task<string> RejectAsync(
        BackupClient client, ForceNewClusterRequest request, StatusCode code = StatusCode.FailedPrecondition) =>
        (await AssertFailsAsync(code, ForceAsync(client, request))).Status.Detail;

    private static Task WaitUntilLeaderlessAsync(BackupClient client, ForceNewClusterRequest request) => Until.TrueAsync(
        "the member has had no leader for ten election timeouts",
        async () => (await RejectAsync(client, new(request) { LastLogIndex = 0 })).Contains("the last log entry"));
}
