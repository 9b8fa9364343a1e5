// SPDX-License-Identifier: Apache-2.0

using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Grpc.AspNetCore.Server;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Raft.Protocol.Etcd;
using Raft.Protocol.Etcd.Elections;
using Raft.Protocol.Etcd.Locks;
using Raft.Protocol.V1;

namespace Raft.Server.Tests.Connections;

/// <summary>
/// Verifies which callers each RPC accepts while authentication is enabled. An RPC without a row in the table fails the test.
/// </summary>
public sealed class RpcAccessTests : IAsyncLifetime
{
    private const string User = "alice";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("raft-server-tests-");
    private readonly TestAuthority _clients = new("client authority");
    private readonly TestAuthority _peers = new("peer authority");
    private readonly string _plainUrl = $"http://127.0.0.1:{FreePort.Take()}";
    private readonly string _clientUrl = $"https://127.0.0.1:{FreePort.Take()}";
    private readonly string _peerUrl = $"https://127.0.0.1:{FreePort.Take()}";
    private readonly List<GrpcChannel> _channels = [];
    private InProcessServer? _server;

    [Flags]
    private enum Callers
    {
        None = 0,

        /// <summary>A client without a certificate or token, on a listener that requires neither.</summary>
        Anonymous = 1,

        /// <summary>A client whose certificate is valid but does not match any user.</summary>
        Certificate = 2,

        /// <summary>A user whose role permits access to the keys that begin with "a".</summary>
        User = 4,

        Root = 8,

        /// <summary>A caller on the peer listener with a certificate issued by the peer CA.</summary>
        Peer = 16,

        Users = User | Root,
        Clients = Anonymous | Certificate | Users,
    }

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    /// <summary>
    /// The permitted callers and a sample request for each RPC. The requests are valid and do not affect later rows. AuthDisable comes
    /// last, because it turns authentication off.
    /// </summary>
    private static (string Rpc, Callers Permitted, IMessage Request)[] Table =>
    [
        ("etcdserverpb.KV/Range", Callers.Users, new RangeRequest { Key = A }),
        ("etcdserverpb.KV/RangeStream", Callers.Users, new RangeRequest { Key = A }),
        ("etcdserverpb.KV/Put", Callers.Users, new PutRequest { Key = A }),
        ("etcdserverpb.KV/DeleteRange", Callers.Users, new DeleteRangeRequest { Key = A }),
        ("etcdserverpb.KV/Txn", Callers.Users, new TxnRequest { Success = { new RequestOp { RequestPut = new() { Key = A } } } }),
        ("etcdserverpb.KV/Compact", Callers.Root, new CompactionRequest { Revision = 1 }),
        ("etcdserverpb.Watch/Watch", Callers.Users, new WatchRequest { CreateRequest = new() { Key = A } }),
        ("etcdserverpb.Lease/LeaseGrant", Callers.Users, new LeaseGrantRequest { TTL = 60 }),
        ("etcdserverpb.Lease/LeaseRevoke", Callers.Users, new LeaseRevokeRequest { ID = 5 }),
        ("etcdserverpb.Lease/LeaseKeepAlive", Callers.Users, new LeaseKeepAliveRequest { ID = 5 }),
        ("etcdserverpb.Lease/LeaseTimeToLive", Callers.Users, new LeaseTimeToLiveRequest { ID = 5 }),
        ("etcdserverpb.Lease/LeaseLeases", Callers.Users, new LeaseLeasesRequest()),
        ("etcdserverpb.Cluster/MemberList", Callers.Users, new MemberListRequest()),
        ("etcdserverpb.Cluster/MemberAdd", Callers.Root, new MemberAddRequest { PeerURLs = { "http://127.0.0.1:1" }, IsLearner = true }),
        ("etcdserverpb.Cluster/MemberRemove", Callers.Root, new MemberRemoveRequest { ID = 5 }),
        ("etcdserverpb.Cluster/MemberUpdate", Callers.Root, new MemberUpdateRequest { ID = 5, PeerURLs = { "http://127.0.0.1:1" } }),
        ("etcdserverpb.Cluster/MemberPromote", Callers.Root, new MemberPromoteRequest { ID = 5 }),
        ("etcdserverpb.Maintenance/Alarm", Callers.Root, new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Deactivate }),
        ("etcdserverpb.Maintenance/Status", Callers.Clients, new StatusRequest()),
        ("etcdserverpb.Maintenance/Defragment", Callers.Root, new DefragmentRequest()),
        ("etcdserverpb.Maintenance/Hash", Callers.Root, new HashRequest()),
        ("etcdserverpb.Maintenance/HashKV", Callers.Root, new HashKVRequest()),
        ("etcdserverpb.Maintenance/Snapshot", Callers.Root, new SnapshotRequest()),
        ("etcdserverpb.Maintenance/MoveLeader", Callers.Root, new MoveLeaderRequest { TargetID = 5 }),
        ("etcdserverpb.Maintenance/Downgrade", Callers.Root, new DowngradeRequest { Version = "3.4" }),
        ("etcdserverpb.Auth/AuthStatus", Callers.Clients, new AuthStatusRequest()),
        ("etcdserverpb.Auth/Authenticate", Callers.Clients, new AuthenticateRequest { Name = User, Password = User }),
        ("etcdserverpb.Auth/UserAdd", Callers.Root, new AuthUserAddRequest { Name = "new", Password = "new" }),
        ("etcdserverpb.Auth/UserGet", Callers.Users, new AuthUserGetRequest { Name = User }),
        ("etcdserverpb.Auth/UserList", Callers.Root, new AuthUserListRequest()),
        ("etcdserverpb.Auth/UserDelete", Callers.Root, new AuthUserDeleteRequest { Name = "unknown" }),
        ("etcdserverpb.Auth/UserChangePassword", Callers.Root, new AuthUserChangePasswordRequest { Name = "new", Password = "newer" }),
        ("etcdserverpb.Auth/UserGrantRole", Callers.Root, new AuthUserGrantRoleRequest { User = "unknown", Role = "a" }),
        ("etcdserverpb.Auth/UserRevokeRole", Callers.Root, new AuthUserRevokeRoleRequest { Name = "unknown", Role = "a" }),
        ("etcdserverpb.Auth/RoleAdd", Callers.Root, new AuthRoleAddRequest { Name = "new" }),
        ("etcdserverpb.Auth/RoleGet", Callers.Users, new AuthRoleGetRequest { Role = "a" }),
        ("etcdserverpb.Auth/RoleList", Callers.Root, new AuthRoleListRequest()),
        ("etcdserverpb.Auth/RoleDelete", Callers.Root, new AuthRoleDeleteRequest { Role = "unknown" }),
        ("etcdserverpb.Auth/RoleGrantPermission", Callers.Root, new AuthRoleGrantPermissionRequest { Name = "unknown", Perm = new() { Key = A } }),
        ("etcdserverpb.Auth/RoleRevokePermission", Callers.Root, new AuthRoleRevokePermissionRequest { Role = "unknown", Key = A }),
        ("v3lockpb.Lock/Lock", Callers.Users, new LockRequest { Name = A, Lease = 5 }),
        ("v3lockpb.Lock/Unlock", Callers.Users, new UnlockRequest { Key = A }),
        ("v3electionpb.Election/Campaign", Callers.Users, new CampaignRequest { Name = A, Lease = 5 }),
        ("v3electionpb.Election/Proclaim", Callers.Users, new ProclaimRequest { Leader = new() { Name = A, Key = A, Rev = 1, Lease = 5 } }),
        ("v3electionpb.Election/Leader", Callers.Users, new LeaderRequest { Name = A }),
        ("v3electionpb.Election/Observe", Callers.Users, new LeaderRequest { Name = A }),
        ("v3electionpb.Election/Resign", Callers.Users, new ResignRequest { Leader = new() { Name = A, Key = A, Rev = 1, Lease = 5 } }),
        ("raft.v1.Migration/RaiseRevision", Callers.Root, new RaiseRevisionRequest { Revision = 1 }),
        ("raft.v1.Passwords/Ensure", Callers.Root, new EnsurePasswordRequest { User = "new", Password = "newest" }),
        ("raft.v1.Revisions/ListChanges", Callers.Users, new ListChangesRequest { Key = A }),
        ("raft.v1.Revisions/Locate", Callers.Root, new LocateRequest { Revision = 1 }),
        ("raft.v1.Standby/Status", Callers.Root, new StandbyStatusRequest()),
        ("raft.v1.Standby/Change", Callers.Root, new StandbyChange { Release = 1 }),
        ("raft.v1.Standby/ReadPasswords", Callers.Root, new ReadPasswordsRequest()),
        ("raft.v1.Tenants/Usage", Callers.Users, new UsageRequest { Prefix = A }),
        ("raft.v1.Tenants/Load", Callers.Root, new LoadRequest()),
        ("raft.v1.Tenants/SetQuota", Callers.Root, new SetQuotaRequest { Quota = new() { Prefix = A } }),
        ("raft.v1.Tenants/ListQuotas", Callers.Root, new ListQuotasRequest()),
        ("raft.v1.Sessions/Open", Callers.Users, new OpenSessionRequest { TtlMs = 60_000 }),
        ("raft.v1.Sessions/KeepAlive", Callers.Users, new KeepAliveSessionRequest { Session = 5 }),
        ("raft.v1.Sessions/Close", Callers.Users, new CloseSessionRequest { Session = 5 }),
        ("grpc.health.v1.Health/Check", Callers.Clients, new Grpc.Health.V1.HealthCheckRequest()),
        ("grpc.health.v1.Health/Watch", Callers.Clients, new Grpc.Health.V1.HealthCheckRequest()),
        ("grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo", Callers.Clients, new Grpc.Reflection.V1Alpha.ServerReflectionRequest()),
        ("grpc.reflection.v1.ServerReflection/ServerReflectionInfo", Callers.Clients, new Grpc.Reflection.V1Alpha.ServerReflectionRequest()),
        ("raft.v1.MemberStatus/Watch", Callers.Clients, new WatchStatusRequest()),
        ("raft.v1.Archive/Snapshot", Callers.Root, new ArchiveSnapshotRequest()),
        ("raft.v1.Archive/ReadAccess", Callers.Root, new ReadAccessRequest()),
        ("raft.v1.Archive/Position", Callers.Root, new PositionRequest { Hash = true }),
        ("raft.v1.Archive/Follow", Callers.Root, new FollowRequest { StartIndex = 2 }),
        ("raft.v1.Bootstrap/Identity", Callers.Peer, new IdentityRequest()),
        ("raft.v1.Bootstrap/Initialize", Callers.Peer, new InitializeRequest { ClusterId = 5, MemberId = 5, FormNewCluster = true }),
        ("raft.v1.Bootstrap/InitializeFrom", Callers.Peer, new InitializeFromRequest { Start = new() { ClusterId = 5, MemberId = 5 } }),
        ("raft.v1.Bootstrap/Drain", Callers.Peer, new DrainRequest()),
        ("raft.v1.Bootstrap/RaiseClusterVersion", Callers.Peer, new RaiseClusterVersionRequest()),
        ("raft.v1.Bootstrap/ForceNewCluster", Callers.Peer, new ForceNewClusterRequest { NewClusterId = 5, NewMemberId = 5 }),
        ("etcdserverpb.Auth/AuthEnable", Callers.Root, new AuthEnableRequest()),
        ("etcdserverpb.Auth/AuthDisable", Callers.Root, new AuthDisableRequest()),
    ];

    private static ByteString A => ByteString.CopyFromUtf8("a");

    public async ValueTask InitializeAsync()
    {
        await File.WriteAllTextAsync(GetPath("clients.crt"), _clients.Certificate.ExportCertificatePem(), Stop);
        await File.WriteAllTextAsync(GetPath("peers.crt"), _peers.Certificate.ExportCertificatePem(), Stop);
        _clients.Issue(_folder.FullName, "client");
        _peers.Issue(_folder.FullName, "member");
        _server = await InProcessServer.StartAsync(
            $"--listen-client-urls={_plainUrl},{_clientUrl}", $"--listen-peer-urls={_peerUrl}",
            $"--cert-file={GetPath("client.crt")}", $"--key-file={GetPath("client.key")}", $"--trusted-ca-file={GetPath("clients.crt")}",
            "--client-cert-auth",
            $"--peer-cert-file={GetPath("member.crt")}", $"--peer-key-file={GetPath("member.key")}",
            $"--peer-trusted-ca-file={GetPath("peers.crt")}",
            "--peer-client-cert-auth");
    }

    public async ValueTask DisposeAsync()
    {
        _channels.ForEach(channel => channel.Dispose());
        await _server!.DisposeAsync();
        _clients.Dispose();
        _peers.Dispose();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task Every_rpc_accepts_only_authorized_callers()
    {
        var methods = _server!.Application.Services.GetRequiredService<EndpointDataSource>().Endpoints
            .Select(endpoint => endpoint.Metadata.GetMetadata<GrpcMethodMetadata>()?.Method).OfType<IMethod>()
            .ToDictionary(method => $"{method.ServiceName}/{method.Name}", method => method.Type);
        Assert.Equal(methods.Keys.Order(), Table.Select(row => row.Rpc).Order());
        var callers = await EnableAuthenticationAsync();

        var differences = new List<string>();
        foreach (var (rpc, permitted, request) in Table)
        {
            foreach (var (caller, (channel, token)) in callers)
            {
                var rejection = await CallAsync(channel, token, rpc, methods[rpc], request);
                if (rejection is null != permitted.HasFlag(caller))
                {
                    differences.Add($"{rpc} by {caller}: {rejection ?? "accepted"}");
                }
            }
        }

        Assert.True(differences.Count == 0, string.Join('\n', differences));
    }

    [Fact]
    public async Task Reflection_lists_the_services_of_the_client_listener()
    {
        using var call = new Grpc.Reflection.V1.ServerReflection.ServerReflectionClient(Channel(_plainUrl))
            .ServerReflectionInfo(cancellationToken: Stop);
        await call.RequestStream.WriteAsync(new() { ListServices = "" }, Stop);
        Assert.True(await call.ResponseStream.MoveNext(Stop));

        Assert.Equal(
            Table.Where(row => row.Permitted != Callers.Peer).Select(row => row.Rpc.Split('/')[0]).Distinct().Order(),
            call.ResponseStream.Current.ListServicesResponse.Service.Select(service => service.Name).Order());
    }

    [Fact]
    public async Task The_peer_listener_rejects_client_certificates()
    {
        var channel = Channel(_peerUrl, "client", _peers);

        var rejection = await Assert.ThrowsAsync<RpcException>(
            () => new Bootstrap.BootstrapClient(channel).IdentityAsync(new()).ResponseAsync);

        Assert.NotEqual(StatusCode.Unimplemented, rejection.StatusCode);
    }

    /// <summary>
    /// Creates the users and returns a channel and a token for each kind of caller, from the least to the most privileged.
    /// </summary>
    private async Task<Dictionary<Callers, (GrpcChannel Channel, string? Token)>> EnableAuthenticationAsync()
    {
        var plain = Channel(_plainUrl);
        var auth = new Auth.AuthClient(plain);
        await auth.RoleAddAsync(new() { Name = "a" });
        await auth.RoleGrantPermissionAsync(new()
        {
            Name = "a",
            Perm = new() { Key = A, RangeEnd = ByteString.CopyFromUtf8("b"), PermType = Permission.Types.Type.Readwrite },
        });
        foreach (var (name, role) in new[] { (User, "a"), ("root", "root") })
        {
            await auth.UserAddAsync(new() { Name = name, Password = name });
            await auth.UserGrantRoleAsync(new() { User = name, Role = role });
        }

        // Election/Observe returns the value of this key.
        await new KV.KVClient(plain).PutAsync(new() { Key = ByteString.CopyFromUtf8("a/1") });
        await auth.AuthEnableAsync(new());
        async Task<string> TokenAsync(string name) => (await auth.AuthenticateAsync(new() { Name = name, Password = name })).Token;
        return new()
        {
            [Callers.Anonymous] = (plain, null),
            [Callers.Certificate] = (Channel(_clientUrl, "client", _clients), null),
            [Callers.Peer] = (Channel(_peerUrl, "member", _peers), null),
            [Callers.User] = (plain, await TokenAsync(User)),
            [Callers.Root] = (plain, await TokenAsync("root")),
        };
    }

    /// <summary>Returns the reason why the server rejects the caller, or null if it accepts the caller. Ignores other errors.</summary>
    private static async Task<string?> CallAsync(GrpcChannel channel, string? token, string rpc, MethodType type, IMessage request)
    {
        var raw = Marshallers.Create(static bytes => bytes, static bytes => bytes);
        var method = new Method<byte[], byte[]>(type, rpc.Split('/')[0], rpc.Split('/')[1], raw, raw);
        var options = new CallOptions(token is null ? [] : new() { { "token", token } }, DateTime.UtcNow.AddSeconds(30), Stop);
        var invoker = channel.CreateCallInvoker();
        try
        {
            var response = await FirstResponseAsync(invoker, method, options, request.ToByteArray());
            return rpc == "etcdserverpb.Watch/Watch"
                ? WatchResponse.Parser.ParseFrom(response) is { Canceled: true } canceled ? canceled.CancelReason : null
                : null;
        }
        catch (RpcException error) when (error.StatusCode is StatusCode.Unauthenticated or StatusCode.PermissionDenied or StatusCode.Unimplemented
            || error.Status.Detail is "etcdserver: user name is empty" or "etcdserver: permission denied")
        {
            return error.Status.ToString();
        }
        catch (RpcException error) when (error.StatusCode is not (StatusCode.DeadlineExceeded or StatusCode.Unavailable))
        {
            return null;
        }
    }

    private static async Task<byte[]> FirstResponseAsync(
        CallInvoker invoker, Method<byte[], byte[]> method, CallOptions options, byte[] request)
    {
        switch (method.Type)
        {
            case MethodType.Unary:
                return await invoker.AsyncUnaryCall(method, null, options, request);
            case MethodType.ServerStreaming:
                using (var call = invoker.AsyncServerStreamingCall(method, null, options, request))
                {
                    return await call.ResponseStream.MoveNext(Stop) ? call.ResponseStream.Current : [];
                }

            case MethodType.ClientStreaming:
                using (var call = invoker.AsyncClientStreamingCall(method, null, options))
                {
                    await SendAsync(call.RequestStream, request, completes: true);
                    return await call;
                }

            default:
                using (var call = invoker.AsyncDuplexStreamingCall(method, null, options))
                {
                    await SendAsync(call.RequestStream, request, completes: false);
                    return await call.ResponseStream.MoveNext(Stop) ? call.ResponseStream.Current : [];
                }
        }
    }

    private static async Task SendAsync(IClientStreamWriter<byte[]> stream, byte[] request, bool completes)
    {
        try
        {
            await stream.WriteAsync(request);
            if (completes)
                await stream.CompleteAsync();
        }
        catch (Exception error) when (error is RpcException or InvalidOperationException)
        {
            // The server can reject a call before it has read the request. The response contains the reason.
        }
    }

    private GrpcChannel Channel(string url, string? certificate = null, TestAuthority? trusted = null)
    {
        var handler = new SocketsHttpHandler();
        if (certificate is not null)
        {
            var policy =
                new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
            policy.CustomTrustStore.Add(trusted!.Certificate);
            handler.SslOptions = new SslClientAuthenticationOptions
            {
                ClientCertificates = [X509Certificate2.CreateFromPemFile(GetPath($"{certificate}.crt"), GetPath($"{certificate}.key"))],
                CertificateChainPolicy = policy,
            };
        }

        var channel = GrpcChannel.ForAddress(url, new() { HttpHandler = handler, DisposeHttpClient = true });
        _channels.Add(channel);
        return channel;
    }

    private string GetPath(string name) => Path.Combine(_folder.FullName, name);
}
