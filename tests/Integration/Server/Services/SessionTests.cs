// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Grpc.Net.Client;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Locking = Raft.Protocol.Etcd.Locks.Lock;
using Voting = Raft.Protocol.Etcd.Elections.Election;

namespace Raft.Server.Tests.Services;

/// <summary>Verifies that a gRPC request that is retried within a client session takes effect only once.</summary>
public sealed class SessionTests(EmptyCluster empty)
{
    private static readonly TxnRequest ReadOnly = new()
    {
        Success = { new RequestOp { RequestRange = new RangeRequest { Key = Bytes("a") } } },
    };

    /// <summary>All KV write requests. Member-specific header fields are stripped from the responses.</summary>
    private static readonly Func<KV.KVClient, Metadata, Task<(long Revision, IMessage Body)>>[] Writes =
    [
        async (kv, metadata) =>
            Bare(await kv.PutAsync(new() { Key = Bytes("a"), Value = Bytes("1"), PrevKv = true }, metadata), response => response.Header),
        async (kv, metadata) => Bare(
            await kv.TxnAsync(
                new()
                {
                    Compare = { new Compare { Key = Bytes("a"), Target = Compare.Types.CompareTarget.Version, Version = 1 } },
                    Success = { new RequestOp { RequestPut = new() { Key = Bytes("a"), Value = Bytes("2"), PrevKv = true } } },
                },
                metadata),
            response => response.Header),
        async (kv, metadata) =>
            Bare(await kv.DeleteRangeAsync(new() { Key = Bytes("a"), PrevKv = true }, metadata), response => response.Header),
        async (kv, metadata) => Bare(await kv.CompactAsync(new() { Revision = 3 }, metadata), response => response.Header),
    ];

    /// <summary>All other requests that are replicated. Without a session, most of them would fail if retried.</summary>
    private static readonly (string Name, Func<GrpcChannel, Metadata, Task<IMessage>> SendAsync)[] Changes =
    [
        ("grant", async (channel, metadata) => await new Lease.LeaseClient(channel).LeaseGrantAsync(new() { ID = 7, TTL = 100 }, metadata)),
        ("grant an id of the server's", async (channel, metadata) => await new Lease.LeaseClient(channel).LeaseGrantAsync(
            new() { TTL = 100 }, metadata)),
        ("revoke", async (channel, metadata) => await new Lease.LeaseClient(channel).LeaseRevokeAsync(new() { ID = 7 }, metadata)),
        ("raise an alarm", async (channel, metadata) => await new Maintenance.MaintenanceClient(channel).AlarmAsync(
            new() { Action = AlarmRequest.Types.AlarmAction.Activate, Alarm = AlarmType.Nospace, MemberID = 9 }, metadata)),
        ("clear an alarm", async (channel, metadata) => await new Maintenance.MaintenanceClient(channel).AlarmAsync(
            new() { Action = AlarmRequest.Types.AlarmAction.Deactivate, Alarm = AlarmType.Nospace, MemberID = 9 }, metadata)),
        ("begin a downgrade", async (channel, metadata) => await new Maintenance.MaintenanceClient(channel).DowngradeAsync(
            new() { Action = DowngradeRequest.Types.DowngradeAction.Enable, Version = "3.4.0" }, metadata)),
        ("cancel a downgrade", async (channel, metadata) => await new Maintenance.MaintenanceClient(channel).DowngradeAsync(
            new() { Action = DowngradeRequest.Types.DowngradeAction.Cancel }, metadata)),
        ("add a user", async (channel, metadata) => await GetAuth(channel).UserAddAsync(new() { Name = "u", Password = "pw" }, metadata)),
        ("change a password", async (channel, metadata) => await GetAuth(channel).UserChangePasswordAsync(
            new() { Name = "u", Password = "new" }, metadata)),
        ("add a role", async (channel, metadata) => await GetAuth(channel).RoleAddAsync(new() { Name = "r" }, metadata)),
        ("grant a permission", async (channel, metadata) => await GetAuth(channel).RoleGrantPermissionAsync(
            new() { Name = "r", Perm = new() { Key = Bytes("a"), PermType = Permission.Types.Type.Read } }, metadata)),
        ("grant a role", async (channel, metadata) => await GetAuth(channel).UserGrantRoleAsync(
            new() { User = "u", Role = "r" }, metadata)),
        ("revoke a role", async (channel, metadata) => await GetAuth(channel).UserRevokeRoleAsync(
            new() { Name = "u", Role = "r" }, metadata)),
        ("revoke a permission", async (channel, metadata) => await GetAuth(channel).RoleRevokePermissionAsync(
            new() { Role = "r", Key = Bytes("a") }, metadata)),
        ("delete a role", async (channel, metadata) => await GetAuth(channel).RoleDeleteAsync(new() { Role = "r" }, metadata)),
        ("delete a user", async (channel, metadata) => await GetAuth(channel).UserDeleteAsync(new() { Name = "u" }, metadata)),
        ("disable authentication", async (channel, metadata) => await GetAuth(channel).AuthDisableAsync(new(), metadata)),
    ];

    [Fact]
    public async Task A_retry_on_another_member_returns_the_original_response()
    {
        await using var cluster = await LocalCluster.StartAsync(3);
        var leader = await cluster.WaitForLeaderAsync();
        var follower = cluster.Members.First(member => member != leader);
        var session = (await GetSessions(cluster, follower).OpenAsync(new() { TtlMs = 60_000 })).Session;

        foreach (var (write, sequence) in Writes.Zip(Enumerable.Range(1, Writes.Length)))
        {
            var (here, there) = (GetKv(cluster, leader), GetKv(cluster, follower));
            var first = await write(here, In(session, sequence));
            await here.PutAsync(new() { Key = Bytes("between"), Value = Bytes($"{sequence}") });
            var before = await here.RangeAsync(new() { Key = Bytes("a") });
            Assert.Equal(first, await write(there, In(session, sequence)));
            Assert.Equal(before.Header.Revision, (await here.RangeAsync(new() { Key = Bytes("a") })).Header.Revision);
        }

        await leader.Process!.KillAsync();
        var retried = await RetriedAsync(() => GetKv(cluster, follower).PutAsync(Put("last"), In(session, 100)).ResponseAsync);
        Assert.Equal(retried, (await GetKv(cluster, follower).PutAsync(Put("last"), In(session, 100))).Header.Revision);
    }

    [Fact]
    public async Task Requests_have_no_effect_after_their_session_has_ended()
    {
        await using var cluster = await LocalCluster.StartAsync(1);
        var (sessions, kv) = (GetSessions(cluster, cluster.Members[0]), GetKv(cluster, cluster.Members[0]));
        var opened = await sessions.OpenAsync(new() { TtlMs = 60_000 });
        Assert.Equal(60_000, opened.TtlMs);
        Assert.NotEqual(0ul, opened.Header.MemberId);
        var revision = (await kv.PutAsync(Put("1"), In(opened.Session, 1))).Header.Revision;
        Assert.Equal(60_000, (await sessions.KeepAliveAsync(new() { Session = opened.Session, Acknowledged = 1 })).TtlMs);

        Assert.Equal(StatusCode.OutOfRange, await AssertRejectedAsync(kv.PutAsync(Put("1"), In(opened.Session, 1))));
        await sessions.CloseAsync(new() { Session = opened.Session });
        Assert.Equal(StatusCode.NotFound, await AssertRejectedAsync(kv.PutAsync(Put("2"), In(opened.Session, 2))));
        Assert.Equal(StatusCode.NotFound, await AssertRejectedAsync(sessions.KeepAliveAsync(new() { Session = opened.Session })));
        Assert.Equal(StatusCode.InvalidArgument, await AssertRejectedAsync(sessions.OpenAsync(new() { TtlMs = -1 })));
        Assert.Equal(revision, (await kv.RangeAsync(new() { Key = Bytes("a") })).Header.Revision);
    }

    [Fact]
    public async Task Reads_and_writes_reject_invalid_session_metadata()
    {
        var cluster = await empty.GetAsync();
        var kv = GetKv(cluster, cluster.Members[0]);
        (string Expected, Metadata Metadata)[] wrong =
        [
            ("raft-session is missing", new() { { "raft-sequence", "1" } }),
            ("raft-session is missing", new() { { "raft-acknowledged", "1" } }),
            ("raft-sequence is missing", new() { { "raft-session", "1" } }),
            ("raft-session must be sent once, as a decimal number from 1", new() { { "raft-session", "0" }, { "raft-sequence", "1" } }),
            ("raft-sequence must be sent once, as a decimal number from 1", new() { { "raft-session", "1" }, { "raft-sequence", "-1" } }),
            ("raft-sequence must be sent once, as a decimal number from 1", new() { { "raft-session", "1" }, { "raft-sequence", "0x1" } }),
            ("raft-acknowledged must be sent once, as a decimal number", new() { { "raft-session", "1" }, { "raft-sequence", "2" }, { "raft-acknowledged", "" } }),
            ("raft-acknowledged must be less than raft-sequence", new() { { "raft-session", "1" }, { "raft-sequence", "2" }, { "raft-acknowledged", "2" } }),
            ("raft-session must be sent once", new() { { "raft-session", "1" }, { "raft-session", "1" }, { "raft-sequence", "2" } }),
        ];
        Func<Metadata, Task>[] calls =
        [
            metadata => kv.PutAsync(Put("1"), metadata).ResponseAsync,
            metadata => kv.DeleteRangeAsync(new() { Key = Bytes("a") }, metadata).ResponseAsync,
            metadata => kv.TxnAsync(new() { Success = { new RequestOp { RequestPut = Put("1") } } }, metadata).ResponseAsync,
            metadata => kv.CompactAsync(new() { Revision = 1 }, metadata).ResponseAsync,
            metadata => kv.TxnAsync(ReadOnly, metadata).ResponseAsync,
            metadata => kv.RangeAsync(new() { Key = Bytes("a") }, metadata).ResponseAsync,
        ];
        foreach (var call in calls)
        {
            foreach (var (expected, metadata) in wrong)
            {
                var error = await Assert.ThrowsAsync<RpcException>(() => call(metadata));
                Assert.Equal(StatusCode.InvalidArgument, error.StatusCode);
                Assert.Contains(expected, error.Status.Detail, StringComparison.Ordinal);
            }
        }

        // Reads ignore sessions.
        var read = await kv.RangeAsync(new() { Key = Bytes("a") }, In(1, 1));
        Assert.Equal((0, 1), (read.Count, read.Header.Revision));
        Assert.True((await kv.TxnAsync(ReadOnly, In(1, 1))).Succeeded);
    }

    [Fact]
    public async Task Retried_lease_alarm_and_auth_changes_take_effect_once()
    {
        await using var cluster = await LocalCluster.StartAsync(1, "--bcrypt-cost=4");
        var channel = cluster.GetChannel(cluster.Members[0]);
        var session = (await new Sessions.SessionsClient(channel).OpenAsync(new() { TtlMs = 600_000 })).Session;
        foreach (var ((name, sendAsync), sequence) in Changes.Zip(Enumerable.Range(1, Changes.Length)))
        {
            var first = await sendAsync(channel, In(session, sequence));
            try
            {
                Assert.Equal(first, await sendAsync(channel, In(session, sequence)));
            }
            catch (RpcException rejection)
            {
                Assert.Fail($"'{name}' took effect a second time: {rejection.Status}");
            }
        }

        // A retry of a rejected request returns the same rejection.
        Task Missing() => GetAuth(channel).UserDeleteAsync(new() { Name = "later" }, In(session, 100)).ResponseAsync;
        await Assert.ThrowsAsync<RpcException>(Missing);
        await GetAuth(channel).UserAddAsync(new() { Name = "later", Password = "pw" });
        Assert.Contains("user name not found", (await Assert.ThrowsAsync<RpcException>(Missing)).Status.Detail, StringComparison.Ordinal);
        Assert.Equal(["later"], (await GetAuth(channel).UserListAsync(new())).Users);
    }

    [Fact]
    public async Task Methods_without_session_support_reject_session_metadata()
    {
        await using var cluster = await LocalCluster.StartAsync(1);
        var channel = cluster.GetChannel(cluster.Members[0]);
        var session = (await new Sessions.SessionsClient(channel).OpenAsync(new())).Session;
        var member = (await new Cluster.ClusterClient(channel).MemberListAsync(new())).Members.Single();
        (string Method, Func<Metadata, Task> SendAsync)[] calls =
        [
            ("Cluster/MemberAdd", metadata => new Cluster.ClusterClient(channel).MemberAddAsync(
                new() { PeerURLs = { "http://127.0.0.1:1" }, IsLearner = true }, metadata).ResponseAsync),
            ("Cluster/MemberUpdate", metadata => new Cluster.ClusterClient(channel).MemberUpdateAsync(
                new() { ID = member.ID, PeerURLs = { "http://127.0.0.1:1" } }, metadata).ResponseAsync),
            ("Maintenance/Defragment", metadata => new Maintenance.MaintenanceClient(channel).DefragmentAsync(new(), metadata).ResponseAsync),
            ("Sessions/Open", metadata => new Sessions.SessionsClient(channel).OpenAsync(new(), metadata).ResponseAsync),
            ("Lock/Lock", metadata => new Locking.LockClient(channel).LockAsync(new() { Name = Bytes("l") }, metadata).ResponseAsync),
            ("Election/Campaign", metadata => new Voting.ElectionClient(channel).CampaignAsync(
                new() { Name = Bytes("e") }, metadata).ResponseAsync),
            ("Watch/Watch", metadata => new Watch.WatchClient(channel).Watch(metadata).ResponseStream.MoveNext(default)),
            ("Lease/LeaseKeepAlive", metadata => new Lease.LeaseClient(channel).LeaseKeepAlive(metadata).ResponseStream.MoveNext(default)),
        ];
        foreach (var (method, sendAsync) in calls)
        {
            var rejection = await Assert.ThrowsAsync<RpcException>(() => sendAsync(In(session, 1)));
            Assert.Equal(StatusCode.InvalidArgument, rejection.StatusCode);
            Assert.Contains($"{method} does not support sessions", rejection.Status.Detail, StringComparison.Ordinal);
            Assert.Contains("Put", rejection.Status.Detail, StringComparison.Ordinal);
        }

        // In the meantime, the member may have published its name and client URLs.
        Assert.Equal(member.PeerURLs, (await new Cluster.ClusterClient(channel).MemberListAsync(new())).Members.Single().PeerURLs);
        Assert.Equal(1, (await new KV.KVClient(channel).RangeAsync(new() { Key = Bytes("l") })).Header.Revision);
    }

    [Fact]
    public async Task Every_method_rejects_invalid_session_metadata()
    {
        var cluster = await empty.GetAsync();
        var (client, peer) =
            (cluster.GetChannel(cluster.Members[0]).CreateCallInvoker(), cluster.GetPeerChannel(cluster.Members[0]).CreateCallInvoker());
        var raw = Marshallers.Create(static bytes => bytes, static bytes => bytes);
        ServiceDescriptor[] services =
        [
            KV.Descriptor, Watch.Descriptor, Lease.Descriptor, Cluster.Descriptor, Maintenance.Descriptor, Auth.Descriptor,
            Locking.Descriptor, Voting.Descriptor, Sessions.Descriptor, Bootstrap.Descriptor,
        ];
        var methods = services.SelectMany(static service => service.Methods).ToList();
        Assert.True(methods.Count > 40);
        foreach (var method in methods)
        {
            var invoker = method.Service == Bootstrap.Descriptor ? peer : client;
            var type = method switch
            {
                { IsClientStreaming: true } => MethodType.DuplexStreaming,
                { IsServerStreaming: true } => MethodType.ServerStreaming,
                _ => MethodType.Unary,
            };
            var called = new Method<byte[], byte[]>(type, method.Service.FullName, method.Name, raw, raw);
            var options = new CallOptions(new() { { "raft-session", "one" }, { "raft-sequence", "1" } }, DateTime.UtcNow.AddSeconds(30));
            var rejection = await Assert.ThrowsAsync<RpcException>(() => type switch
            {
                MethodType.Unary => invoker.AsyncUnaryCall(called, null, options, []).ResponseAsync,
                MethodType.ServerStreaming => invoker.AsyncServerStreamingCall(called, null, options, []).ResponseStream.MoveNext(default),
                _ => invoker.AsyncDuplexStreamingCall(called, null, options).ResponseStream.MoveNext(default),
            });
            Assert.True(rejection.StatusCode == StatusCode.InvalidArgument, $"{method.FullName}: {rejection.Status}");
        }
    }

    private static (long Revision, IMessage Body) Bare<TResponse>(TResponse response, Func<TResponse, ResponseHeader> header)
        where TResponse : IMessage
    {
        var revision = header(response).Revision;
        (header(response).MemberId, header(response).RaftTerm) = (0, 0);
        return (revision, response);
    }

    private static async Task<long> RetriedAsync(Func<Task<PutResponse>> put)
    {
        // Until there is a new leader, members can respond with ambiguous errors. The session makes retries safe.
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return (await put()).Header.Revision;
            }
            catch (RpcException error) when (error.StatusCode == StatusCode.Unavailable && attempt < 20)
            {
                // The next iteration retries the request.
            }
        }
    }

    private static async Task<StatusCode> AssertRejectedAsync<TResponse>(AsyncUnaryCall<TResponse> call) =>
        (await Assert.ThrowsAsync<RpcException>(() => call.ResponseAsync)).StatusCode;

    private static KV.KVClient GetKv(LocalCluster cluster, LocalMember member) => new(cluster.GetChannel(member));

    private static Auth.AuthClient GetAuth(GrpcChannel channel) => new(channel);

    private static Sessions.SessionsClient GetSessions(LocalCluster cluster, LocalMember member) => new(cluster.GetChannel(member));

    private static Metadata In(ulong session, int sequence) =>
        new() { { "raft-session", $"{session}" }, { "raft-sequence", $"{sequence}" } };

    private static PutRequest Put(string value) => new() { Key = Bytes("a"), Value = Bytes(value) };

    private static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);
}
