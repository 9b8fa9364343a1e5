// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Binary;
using System.Text.RegularExpressions;
using Grpc.Core;
using Raft.Node;
using Raft.Protocol.Etcd;
using Raft.Server.Calls.Methods;

namespace Raft.Server.Tests.Lifecycle;

/// <summary>A member that has started answers no client from a state that is older than its start.</summary>
public sealed partial class RestartTests
{
    private const int LongLogKeys = 60_000, RefusedStream = 7;

    /// <summary>However slow the machine is, the calls to a member with this flag do not time out during a test.</summary>
    private const string Patient = "--election-timeout=50000";

    private static readonly Metadata RequireLeader = [new("hasleader", "true")];

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public void Only_methods_that_reveal_neither_data_nor_users_skip_the_wait()
    {
        var skipping = MethodTable.All.Where(method => !method.AwaitsStart && method.Access != Access.Peer).ToList();

        // The leader checks the permissions of a renewal.
        Assert.All(skipping.Where(method => method.Name != "LeaseKeepAlive"), method => Assert.Equal(Access.Anyone, method.Access));
        Assert.Equal(
            [
                "Health/Check", "Health/Watch", "Lease/LeaseKeepAlive", "Maintenance/Status", "MemberStatus/Watch",
                "ServerReflection/ServerReflectionInfo",
            ],
            skipping.Select(method => method.ShortName).Distinct().Order());
    }

    [Fact]
    public async Task A_member_can_dial_its_peers_before_its_node_exists()
    {
        await using var cluster = await LocalCluster.StartAsync(size: 3);
        var member = cluster.Members[0];
        await member.Process!.TerminateAsync();

        cluster.Restart(member);
        await cluster.WaitUntilReadyAsync(member);

        Assert.DoesNotContain("Object reference not set", member.Process.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task No_method_that_needs_a_user_serves_a_stranger_during_a_restart(bool hasMissedTheChange)
    {
        await using var cluster = await LocalCluster.StartAsync(size: 3, "--bcrypt-cost=4");
        var (member, others) = (cluster.Members[0], cluster.Members[1..]);
        var client = new BulkClient(cluster.GetChannel(others[0]));
        await client.Kv.PutAsync(new() { Key = MethodCaller.LeaderKey }, cancellationToken: Stop);
        await client.FillAsync("k/", LongLogKeys, valueBytes: 10);
        if (hasMissedTheChange)
            await member.Process!.TerminateAsync();
        await RestartedMember.EnableAuthenticationAsync(cluster.GetChannel(others[0]));
        var denials = await CallAllAsync(others[0]);
        await Task.WhenAll(cluster.Members.Where(each => each.IsRunning).Select(each => each.Process!.KillAsync()));

        using var restarted = await RestartedMember.StartAsync(cluster, member, Patient);
        var first = CallAllAsync(member);
        others.ForEach(cluster.Restart);
        List<string> results = [.. await first];
        do
        {
            results.AddRange(await CallAllAsync(member));
        }
        while (!await restarted.ProbeAsync("/readyz"));

        Assert.All(denials, denial => Assert.DoesNotMatch(": $", denial));

        // A renewal does not wait for the start, so it fails with its own error if the election is slow.
        var otherResults = results.Except([.. denials, "Lease/LeaseKeepAlive: etcdserver: no leader"]);
        Assert.DoesNotContain(otherResults, result => !result.Contains(RestartedMember.NotCaughtUp, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task The_first_read_and_the_first_watch_after_a_crash_are_not_older_than_the_start(int size)
    {
        await using var cluster = await LocalCluster.StartAsync(size);
        var member = cluster.Members[0];
        var revision = await new BulkClient(cluster.GetChannel(member)).FillAsync("k/", LongLogKeys, valueBytes: 10);
        await Task.WhenAll(cluster.Members.Select(each => each.Process!.KillAsync()));

        using var restarted = await RestartedMember.StartAsync(cluster, member, Patient);
        var (count, watch) = (restarted.CountAsync("k/"), restarted.WatchAsync(RequireLeader));
        cluster.Members[1..].ForEach(cluster.Restart);

        Assert.Equal(LongLogKeys, await count);
        Assert.Equal((revision, false), ((await watch).Header.Revision, (await watch).Canceled));
    }

    [Fact]
    public async Task A_client_with_a_password_waits_instead_of_being_told_that_authentication_is_off()
    {
        await using var cluster = await LocalCluster.StartAsync(size: 3, "--bcrypt-cost=4");
        var (member, others) = (cluster.Members[0], cluster.Members[1..]);
        await member.Process!.TerminateAsync();
        await RestartedMember.EnableAuthenticationAsync(cluster.GetChannel(others[0]));
        await Task.WhenAll(others.Select(other => other.Process!.KillAsync()));

        using var tls = new TlsFolder();
        using var restarted = await RestartedMember.StartAsync(
            cluster, member, Patient, "--require-auth", $"--listen-client-urls={member.ClientUrl},https://127.0.0.1:{member.ClientPort}",
            $"--cert-file={tls.GetPath("server.crt")}", $"--key-file={tls.GetPath("server.key")}",
            $"--trusted-ca-file={tls.AuthorityFile}");
        using var login = new Auth.AuthClient(restarted.Channel)
            .AuthenticateAsync(new() { Name = "root", Password = "password" }, cancellationToken: Stop);
        others.ForEach(cluster.Restart);

        Assert.NotEmpty((await login).Token);
    }

    [Fact]
    public async Task A_member_that_cannot_catch_up_is_live_but_not_ready_and_its_calls_end_as_unavailable()
    {
        await using var cluster = await LocalCluster.StartAsync(size: 3);
        await Task.WhenAll(cluster.Members.Select(each => each.Process!.KillAsync()));
        using var restarted = await RestartedMember.StartAsync(cluster, cluster.Members[0]);

        Task[] calls =
        [
            restarted.WatchAsync(),
            restarted.Kv.PutAsync(new() { Key = BulkClient.Bytes("a") }, cancellationToken: Stop).ResponseAsync,
            restarted.Kv.RangeAsync(new() { Key = BulkClient.Bytes("a") }, cancellationToken: Stop).ResponseAsync,
        ];

        foreach (var call in calls)
        {
            var refusal = await Assert.ThrowsAsync<RpcException>(() => call);
            Assert.Equal(StatusCode.Unavailable, refusal.StatusCode);
            Assert.Contains(RestartedMember.NotCaughtUp, refusal.Status.Detail, StringComparison.Ordinal);
        }

        var leaderless = await Assert.ThrowsAsync<RpcException>(() => restarted.WatchAsync(RequireLeader));
        Assert.Equal(NodeError.NoLeader.Message, leaderless.Status.Detail);
        Assert.Equal(0UL, (await restarted.Maintenance.StatusAsync(new(), cancellationToken: Stop)).Leader);
        Assert.True(await restarted.ProbeAsync("/health?serializable=true"));
        Assert.False(await restarted.ProbeAsync("/readyz/follows_leader"));
    }

    [Fact]
    public async Task A_member_that_returns_alone_serves_no_data_however_long_it_waits()
    {
        await using var cluster = await LocalCluster.StartAsync(size: 3, "--bcrypt-cost=4");
        var (member, others) = (cluster.Members[0], cluster.Members[1..]);
        await new BulkClient(cluster.GetChannel(member)).FillAsync("secret", 1, valueBytes: 10);
        await member.Process!.TerminateAsync();
        await RestartedMember.EnableAuthenticationAsync(cluster.GetChannel(others[0]));
        await Task.WhenAll(others.Select(other => other.Process!.KillAsync()));

        using var alone = await RestartedMember.StartAsync(cluster, member);

        // Three request timeouts outlast the time after which a stuck member serves.
        for (var attempt = 0; attempt < 3; attempt++)
        {
            Task[] calls = [alone.CountAsync("secret"), alone.SaveSnapshotAsync()];
            foreach (var call in calls)
            {
                var refusal = await Assert.ThrowsAsync<RpcException>(() => call);
                Assert.Contains(RestartedMember.NotCaughtUp, refusal.Status.Detail, StringComparison.Ordinal);
            }
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_member_completes_a_handshake_only_once_it_has_caught_up_or_got_a_request(bool isTls)
    {
        using var tls = new TlsFolder();
        await using var cluster = await tls.StartAsync(size: 3, isTls);
        var member = cluster.Members[0];
        await Task.WhenAll(cluster.Members.Select(each => each.Process!.KillAsync()));
        cluster.Restart(member);
        await LocalCluster.WaitUntilLiveAsync(member);

        using var patient = await RawHttp2Client.ConnectAsync(member.ClientUrl, tls.AuthorityIf(isTls));
        var firstFrame = patient.ReadAsync();
        using var eager = await RawHttp2Client.ConnectAsync(member.ClientUrl, tls.AuthorityIf(isTls));
        var status = await eager.RequestAsync("/etcdserverpb.Maintenance/Status", [], [0, 0, 0, 0, 0]);
        Assert.Equal(RawHttp2Client.FrameType.Data, (await eager.ReadUntilAsync(status, RawHttp2Client.FrameType.Data)).Type);
        Assert.False(firstFrame.IsCompleted);

        cluster.Members[1..].ForEach(cluster.Restart);
        Assert.Equal(RawHttp2Client.FrameType.Settings, (await firstFrame)?.Type);
        var range = await patient.RequestAsync("/etcdserverpb.KV/Range", [], RawHttp2Client.RangeMessage);
        Assert.Equal(RawHttp2Client.FrameType.Data, (await patient.ReadUntilAsync(range, RawHttp2Client.FrameType.Data)).Type);
    }

    [Fact]
    public async Task A_waiting_call_ends_at_its_deadline_and_the_shutdown_timeout_refuses_it_so_that_its_library_repeats_it()
    {
        await using var cluster = await LocalCluster.StartAsync(size: 3);
        await Task.WhenAll(cluster.Members.Select(each => each.Process!.KillAsync()));
        using var restarted = await RestartedMember.StartAsync(cluster, cluster.Members[0], Patient, "--shutdown-timeout=2s");

        using var client = await RawHttp2Client.ConnectAsync(cluster.Members[0].ClientUrl);
        var waiting = await client.RequestAsync("/etcdserverpb.KV/Put", [], RawHttp2Client.RangeMessage);
        using var hurried = restarted.Kv.PutAsync(new(), deadline: DateTime.UtcNow.AddMilliseconds(300), cancellationToken: Stop);
        Assert.Equal(StatusCode.DeadlineExceeded, (await Assert.ThrowsAsync<RpcException>(() => hurried.ResponseAsync)).StatusCode);
        Assert.False(await restarted.ProbeAsync("/readyz/serializable_read"));
        Assert.Equal(0, await cluster.Members[0].Process!.TerminateAsync());

        var (type, code) = await client.ReadResponseAsync(waiting);
        Assert.Equal((RawHttp2Client.FrameType.Reset, RefusedStream), (type, BinaryPrimitives.ReadInt32BigEndian(code)));
    }

    /// <summary>Calls all methods that need a user at once, without credentials. Returns "METHOD: ERROR" for each entry.</summary>
    private static async Task<List<string>> CallAllAsync(LocalMember member)
    {
        var methods = MethodTable.All.Where(method => method.Access is Access.User or Access.Root);
        var results = await Task.WhenAll(methods.Select(async method =>
        {
            using var caller = new MethodCaller(member.ClientUrl, member.PeerUrl);
            var errors = await caller.CallAsync(method);
            return errors.Select(error => $"{method.ShortName}: {Header().Replace(error, "")}");
        }));
        return [.. results.SelectMany(errors => errors)];
    }

    /// <summary>The header of a refused watch in JSON differs between members.</summary>
    [GeneratedRegex("\"header\":{[^}]*}")]
    private static partial Regex Header();
}
