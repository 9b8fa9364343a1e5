// SPDX-License-Identifier: Apache-2.0

using System.Text.RegularExpressions;
using Grpc.Core;
using Raft.Node;
using Raft.Protocol.Etcd;
using Raft.Server.Rpc;

namespace Raft.Server.Tests.Lifecycle;

/// <summary>A member that has started answers no client from a state that is older than its start.</summary>
public sealed partial class RestartTests
{
    private const int LongLogKeys = 60_000;

    /// <summary>However slow the machine is, a member with this flag does not become a survivor during a test.</summary>
    private const string Patient = "--election-timeout=50000";

    private static readonly Metadata RequireLeader = [new("hasleader", "true")];

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public void Only_methods_that_reveal_neither_data_nor_users_skip_the_wait()
    {
        var skipping = MethodTable.All.Where(method => !method.AwaitsStart && method.Access != Access.Peer).ToList();

        Assert.All(skipping, method => Assert.Equal(Access.Anyone, method.Access));
        Assert.Equal(
            [
                "Health/Check", "Health/Watch", "Lease/LeaseKeepAlive", "Maintenance/Status", "MemberStatus/Watch",
                "ServerReflection/ServerReflectionInfo",
            ],
            skipping.Select(method => method.ShortName).Distinct().Order());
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
        Assert.DoesNotContain(results.Except(denials), result => !result.Contains(RestartedMember.NotCaughtUp, StringComparison.Ordinal));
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
    public async Task A_waiting_call_ends_at_its_deadline_and_when_the_member_stops()
    {
        await using var cluster = await LocalCluster.StartAsync(size: 3);
        await Task.WhenAll(cluster.Members.Select(each => each.Process!.KillAsync()));
        using var restarted = await RestartedMember.StartAsync(cluster, cluster.Members[0], Patient);

        var waiting = restarted.CountAsync("k/");
        using var hurried = restarted.Kv.PutAsync(new(), deadline: DateTime.UtcNow.AddMilliseconds(300), cancellationToken: Stop);
        Assert.Equal(StatusCode.DeadlineExceeded, (await Assert.ThrowsAsync<RpcException>(() => hurried.ResponseAsync)).StatusCode);
        Assert.False(await restarted.ProbeAsync("/readyz/serializable_read"));
        Assert.Equal(0, await cluster.Members[0].Process!.TerminateAsync());

        Assert.Equal(NodeError.Stopped.Message, (await Assert.ThrowsAsync<RpcException>(() => waiting)).Status.Detail);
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
