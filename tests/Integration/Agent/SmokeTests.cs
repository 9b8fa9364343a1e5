// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.Agent.Members;
using Raft.Agent.Tests.Harness;
using Raft.AgentApi;
using Raft.Processes;
using Raft.Protocol.Etcd;

namespace Raft.Agent.Tests;

/// <summary>The only tests with real members in <c>make test</c>. There, each start of a member costs seconds of CPU time.</summary>
[Trait("Starts", "few")]
public sealed class SmokeTests : IDisposable
{
    private static readonly ByteString Key = ByteString.CopyFromUtf8("greeting");

    private readonly DirectoryInfo _certificates = Directory.CreateTempSubdirectory("raft-smoke-");

    public void Dispose() => _certificates.Delete(recursive: true);

    [Fact]
    public async Task Writes_and_a_watch_survive_a_failover_and_the_old_leader_catches_up()
    {
        await using var cluster = await LocalCluster.StartAsync(size: 3);
        var leader = await cluster.WaitForLeaderAsync();
        var follower = cluster.GetChannel(cluster.Members.First(member => member != leader));
        using var watch = new Watch.WatchClient(follower).Watch(deadline: DateTime.UtcNow.AddMinutes(2));
        await watch.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = Key, StartRevision = 1 } });

        await PutAsync(follower, "before");
        await leader.Process!.KillAsync();
        await cluster.WaitForLeaderAsync();
        await PutAsync(follower, "after");

        var events = await watch.ResponseStream.ReadAllAsync().SelectMany(response => response.Events).Take(2).ToListAsync();
        Assert.Equal(["before", "after"], events.Select(change => change.Kv.Value.ToStringUtf8()));
        cluster.Restart(leader);
        await cluster.WaitUntilReadyAsync();
        Assert.Equal("after", await GetAsync(leader));
    }

    [Fact]
    public async Task An_acknowledged_write_survives_a_kill_of_the_only_member()
    {
        await using var cluster = await LocalCluster.StartAsync(size: 1);
        var member = cluster.Members[0];
        await PutAsync(cluster.GetChannel(member), "hello");

        await member.Process!.KillAsync();
        cluster.Restart(member);
        await cluster.WaitUntilReadyAsync();

        Assert.Equal("hello", await GetAsync(member));
    }

    [Fact]
    public async Task Over_TLS_only_a_user_who_has_logged_in_can_write()
    {
        var folder = _certificates.FullName;
        using var authority = new TestAuthority("smoke");
        authority.Issue(folder, "member");
        await File.WriteAllTextAsync($"{folder}/ca.crt", authority.Certificate.ExportCertificatePem());
        await using var cluster = await LocalCluster.StartAsync(1, $"--cert-file={folder}/member.crt", $"--key-file={folder}/member.key");
        using var channel = new MemberAccess([], folder).Open(new("a", cluster.Endpoints));
        var auth = new Auth.AuthClient(channel);
        await auth.UserAddAsync(new() { Name = "root", Password = "secret" });
        await auth.UserGrantRoleAsync(new() { User = "root", Role = "root" });
        await auth.AuthEnableAsync(new());

        var anonymous = await Assert.ThrowsAsync<RpcException>(() => PutAsync(channel, "anonymous"));
        var login = await auth.AuthenticateAsync(new() { Name = "root", Password = "secret" });
        var put = await PutAsync(channel, "hello", [new("token", login.Token)]);

        Assert.Equal("etcdserver: user name is empty", anonymous.Status.Detail);
        Assert.Equal(2, put.Header.Revision);
    }

    [Fact]
    public async Task A_backup_under_writes_is_verified_and_restored()
    {
        await using var scenario = await BackupScenario.StartAsync();

        var backup = await scenario.BackUpAsync("smoke");
        await scenario.SucceedAsync(scenario.Verification("smoke"));
        var restore = await scenario.RestoreAsync(scenario.Named("smoke"));

        Assert.Equal(backup.Revision, restore.Revision);
    }

    private static Task<PutResponse> PutAsync(ChannelBase channel, string value, Metadata? headers = null) =>
        new KV.KVClient(channel).PutAsync(new() { Key = Key, Value = ByteString.CopyFromUtf8(value) }, headers).ResponseAsync;

    /// <summary>Uses a new channel, because one that has seen the member fail waits before it reconnects.</summary>
    private static async Task<string> GetAsync(LocalMember member)
    {
        using var channel = new MemberAccess([], null).Open(new(member.Name, member.ClientUrl));
        return Assert.Single((await new KV.KVClient(channel).RangeAsync(new() { Key = Key })).Kvs).Value.ToStringUtf8();
    }
}
