// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Protocol.Etcd;
using static Raft.Server.Tests.Guarantees.MemberCalls;

namespace Raft.Server.Tests.Guarantees;

/// <summary>The user <c>owner</c> has a lease with a key, which <c>reader</c> may read, and <c>neighbour</c> may not.</summary>
public sealed class RenewalAccessTests
{
    private const long Held = 1, Empty = 2;
    private const string Password = "password", Renewed = "TTL 600", Denied = "etcdserver: permission denied";
    private const string NoUser = "etcdserver: user name is empty", Invalid = "etcdserver: invalid auth token";

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Only_a_caller_who_may_write_the_keys_of_a_lease_renews_it()
    {
        await using var cluster = await StartAsync(size: 3);
        var owner = await LogInAsync(cluster, "owner");
        var token = owner.GetValue("token")!;
        (Metadata Caller, long Lease, string Outcome)[] cases =
        [
            (owner, Held, Renewed), (await LogInAsync(cluster, "root"), Held, Renewed),
            (await LogInAsync(cluster, "reader"), Held, Denied), (await LogInAsync(cluster, "neighbour"), Held, Denied),
            (await LogInAsync(cluster, "neighbour"), Empty, Renewed), (owner, 3, "TTL 0"), ([], Held, NoUser), ([], Empty, NoUser),
            ([new("token", "made.up")], Held, Invalid), ([new("token", new string('a', 32))], Held, Invalid),
            ([new("token", (token[0] == 'A' ? 'B' : 'A') + token[1..])], Held, Invalid),
        ];

        foreach (var member in cluster.Members)
        {
            foreach (var (caller, lease, outcome) in cases)
                Assert.Equal(outcome, await RenewOnceAsync(cluster, member, caller, lease));
        }
    }

    [Theory]
    [InlineData("revoked role", Denied, Denied)]
    [InlineData("deleted user", Denied, Invalid)]
    [InlineData("new password", "log in again", Invalid)]
    public async Task Renewals_end_with_the_access_of_their_caller(string loss, string onOpenStream, string onNewStream)
    {
        await using var cluster = await StartAsync(size: 1);
        var (member, owner, root) = (cluster.Members[0], await LogInAsync(cluster, "owner"), await LogInAsync(cluster, "root"));
        var auth = new Auth.AuthClient(cluster.GetChannel(member));
        using var stream = new MemberCalls(cluster, member).Leases.LeaseKeepAlive(owner, cancellationToken: Stop);
        await auth.UserDeleteAsync(new() { Name = "neighbour" }, root, cancellationToken: Stop);
        Assert.Equal(Renewed, await RenewAsync(stream, Held));

        if (loss == "revoked role")
            await auth.UserRevokeRoleAsync(new() { Name = "owner", Role = "owner" }, root, cancellationToken: Stop);
        else if (loss == "deleted user")
            await auth.UserDeleteAsync(new() { Name = "owner" }, root, cancellationToken: Stop);
        else
            await auth.UserChangePasswordAsync(new() { Name = "owner", Password = "other" }, root, cancellationToken: Stop);

        Assert.EndsWith(onOpenStream, await RenewAsync(stream, Held), StringComparison.Ordinal);
        Assert.Equal(onNewStream, await RenewOnceAsync(cluster, member, owner, Held));
    }

    [Fact]
    public async Task A_stream_without_an_identity_is_asked_to_log_in_when_authentication_is_enabled()
    {
        await using var cluster = await StartAsync(size: 1);
        var auth = new Auth.AuthClient(cluster.GetChannel(cluster.Members[0]));
        await auth.AuthDisableAsync(new(), await LogInAsync(cluster, "root"), cancellationToken: Stop);
        using var stream = new MemberCalls(cluster, cluster.Members[0]).Leases.LeaseKeepAlive(cancellationToken: Stop);
        Assert.Equal(Renewed, await RenewAsync(stream, Held));

        await auth.AuthEnableAsync(new(), cancellationToken: Stop);

        Assert.EndsWith("log in again", await RenewAsync(stream, Held), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_member_logs_each_cause_of_refused_renewals_once_and_without_the_token()
    {
        await using var cluster = await StartAsync(size: 1);
        var (member, reader) = (cluster.Members[0], await LogInAsync(cluster, "reader"));
        Metadata[] callers = [[], [], [new("token", "made.up")], [], reader, reader];

        foreach (var caller in callers)
            await RenewOnceAsync(cluster, member, caller, Held);
        await member.Process!.TerminateAsync();

        var log = member.Process.Output;
        Assert.Collection(
            log.Split('\n').Where(line => line.Contains("Refused to renew the lease 0000000000000001", StringComparison.Ordinal)),
            line => Assert.Contains("for 127.0.0.1: the stream has neither a token nor", line, StringComparison.Ordinal),
            line => Assert.Contains("for 127.0.0.1: the token is invalid", line, StringComparison.Ordinal),
            line => Assert.Matches("for user reader at 127.0.0.1: .* may not write all keys", line));
        Assert.DoesNotContain("made.up", log, StringComparison.Ordinal);
        Assert.DoesNotContain(reader.GetValue("token")!, log, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_token_renews_on_every_member_after_its_expiry_and_after_restarts(bool isSigned)
    {
        var secret = Path.GetTempFileName();
        await File.WriteAllTextAsync(secret, new string('s', 64), Stop);
        var tokens = isSigned ? $"--auth-token=jwt,sign-method=HS256,priv-key={secret},ttl=1s" : "--auth-token-ttl=1";
        await using var cluster = await StartAsync(size: 3, tokens);
        var owner = await LogInAsync(cluster, "owner");

        foreach (var member in cluster.Members)
        {
            await member.Process!.TerminateAsync();
            cluster.Restart(member);
            await cluster.WaitUntilReadyAsync();
        }

        File.Delete(secret);
        foreach (var member in cluster.Members)
        {
            var keys = new MemberCalls(cluster, member).Kv;
            await Until.TrueAsync("the token reads no more", async () =>
                await Record.ExceptionAsync(() => keys.RangeAsync(new() { Key = Bytes("a/lock") }, owner).ResponseAsync)
                is RpcException { Status.Detail: Invalid });
            Assert.Equal(Renewed, await RenewOnceAsync(cluster, member, owner, Held));
        }
    }

    private static async Task<LocalCluster> StartAsync(int size, params string[] options)
    {
        var cluster = await LocalCluster.StartAsync(size, ["--bcrypt-cost=4", .. options]);
        await cluster.WaitForLatestVersionAsync();
        var calls = new MemberCalls(cluster, cluster.Members[0]);
        var auth = new Auth.AuthClient(calls.Channel);
        foreach (var name in new[] { "root", "owner", "reader", "neighbour" })
        {
            await auth.UserAddAsync(new() { Name = name, Password = Password });
            await auth.RoleAddAsync(new() { Name = name });
            await auth.UserGrantRoleAsync(new() { User = name, Role = name });
            var folder = name == "neighbour" ? "b" : "a";
            var access = name == "reader" ? Permission.Types.Type.Read : Permission.Types.Type.Readwrite;
            var permission = new Permission { PermType = access, Key = Bytes($"{folder}/"), RangeEnd = Bytes($"{folder}0") };
            await auth.RoleGrantPermissionAsync(new() { Name = name, Perm = permission });
        }

        await calls.Leases.LeaseGrantAsync(new() { ID = Held, TTL = 600 });
        await calls.Leases.LeaseGrantAsync(new() { ID = Empty, TTL = 600 });
        await calls.Kv.PutAsync(new() { Key = Bytes("a/lock"), Lease = Held });
        await auth.AuthEnableAsync(new());
        return cluster;
    }

    private static async Task<Metadata> LogInAsync(LocalCluster cluster, string name)
    {
        var auth = new Auth.AuthClient(cluster.GetChannel(cluster.Members[0]));
        return [new("token", (await auth.AuthenticateAsync(new() { Name = name, Password = Password })).Token)];
    }

    private static async Task<string> RenewOnceAsync(LocalCluster cluster, LocalMember member, Metadata caller, long lease)
    {
        using var stream = new MemberCalls(cluster, member).Leases.LeaseKeepAlive(caller);
        return await RenewAsync(stream, lease);
    }

    private static async Task<string> RenewAsync(AsyncDuplexStreamingCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> stream, long lease)
    {
        try
        {
            await stream.RequestStream.WriteAsync(new() { ID = lease });
            Assert.True(await stream.ResponseStream.MoveNext());
            return $"TTL {stream.ResponseStream.Current.TTL}";
        }
        catch (RpcException error)
        {
            return error.Status.Detail;
        }
    }
}
