// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Grpc.Core;
using k8s;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Raft.Operator.Extensions.Caching;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Operator.Host.Tests.Scale;

/// <summary>
/// Serves the client port and the peer port of all simulated members on one address. The request's host name selects the member, and the
/// member's certificate comes from the Secret that the operator has issued.
/// </summary>
internal sealed class SimulatedMembers(IKubernetes kubernetes) : IAsyncDisposable
{
    /// <summary>The IP address that all simulated pods share.</summary>
    public static readonly IPAddress Address = IPAddress.Parse("127.0.0.90");

    private readonly ConcurrentDictionary<ObjectKey, SimulatedCluster> _clusters = new();
    private readonly ConcurrentDictionary<ObjectKey, Task<SslStreamCertificateContext>> _certificates = new();
    private WebApplication? _application;

    public IEnumerable<SimulatedCluster> Clusters => _clusters.Values;

    public SimulatedCluster GetOrAdd(ObjectKey key, Action changed) =>
        _clusters.GetOrAdd(key, _ => new SimulatedCluster(key.Name, changed) { Namespace = key.Namespace });

    public async Task StartAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.Services.AddSingleton(this);
        builder.Services.AddGrpc();
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            foreach (var (port, secret) in ((int, string)[])[(2379, "server-tls"), (2380, "peer-tls")])
            {
                kestrel.Listen(Address, port, listen =>
                {
                    listen.Protocols = HttpProtocols.Http2;
                    listen.UseHttps(new TlsHandshakeCallbackOptions
                    {
                        OnConnection = async context => new SslServerAuthenticationOptions
                        {
                            ServerCertificateContext = await GetCertificateAsync(context.ClientHelloInfo.ServerName, secret),
                            // The operator does not resume sessions, so session tickets would only cost CPU time.
                            AllowTlsResume = false,
                        },
                    });
                });
            }
        });
        _application = builder.Build();
        _application.MapGrpcService<BootstrapService>();
        _application.MapGrpcService<StatusService>();
        _application.MapGrpcService<ClusterService>();
        _application.MapGrpcService<MaintenanceService>();
        await _application.StartAsync();
    }

    public async ValueTask DisposeAsync()
    {
        if (_application is { } application)
            await application.DisposeAsync();
    }

    private async Task<SslStreamCertificateContext> GetCertificateAsync(string host, string secret)
    {
        var (_, cluster) = Parse(host);
        var key = new ObjectKey(cluster.Namespace, $"{cluster.Name}-{secret}");
        try
        {
            return await _certificates.GetOrAdd(key, ReadCertificateAsync);
        }
        catch
        {
            _certificates.TryRemove(key, out _);
            throw;
        }
    }

    private async Task<SslStreamCertificateContext> ReadCertificateAsync(ObjectKey secret)
    {
        var data = (await kubernetes.CoreV1.ReadNamespacedSecretAsync(secret.Name, secret.Namespace)).Data;
        var certificate = X509Certificate2.CreateFromPem(Encoding.UTF8.GetString(data["tls.crt"]), Encoding.UTF8.GetString(data["tls.key"]));
        return SslStreamCertificateContext.Create(certificate, null, offline: true);
    }

    /// <summary>Extracts the pod and the cluster from a host name such as <c>db-0.db-peers.space.svc</c>.</summary>
    private static (string Pod, ObjectKey Cluster) Parse(string host)
    {
        var parts = host.Split('.', ':');
        return (parts[0], new ObjectKey(parts[2], parts[1][..^"-peers".Length]));
    }

    private (string Pod, SimulatedCluster Cluster) Find(ServerCallContext context)
    {
        var (pod, key) = Parse(context.Host);
        return _clusters.TryGetValue(key, out var cluster)
            ? (pod, cluster)
            : throw new RpcException(new Status(StatusCode.Unavailable, $"{key} does not exist"));
    }

    private sealed class BootstrapService(SimulatedMembers members) : Bootstrap.BootstrapBase
    {
        public override Task<IdentityResponse> Identity(IdentityRequest request, ServerCallContext context)
        {
            var (pod, cluster) = members.Find(context);
            return Task.FromResult(cluster.GetIdentity(pod));
        }

        public override Task<InitializeResponse> Initialize(InitializeRequest request, ServerCallContext context)
        {
            var (pod, cluster) = members.Find(context);
            cluster.Initialize(pod, request);
            return Task.FromResult(new InitializeResponse());
        }
    }

    private sealed class StatusService(SimulatedMembers members) : MemberStatus.MemberStatusBase
    {
        public override async Task Watch(
            WatchStatusRequest request, IServerStreamWriter<WatchStatusResponse> responseStream, ServerCallContext context)
        {
            var (pod, cluster) = members.Find(context);
            while (!context.CancellationToken.IsCancellationRequested)
            {
                var (status, change) = cluster.GetStatus(pod);
                await responseStream.WriteAsync(status);
                if (request.Once)
                    return;
                await change.WaitAsync(TimeSpan.FromSeconds(10), context.CancellationToken)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private sealed class ClusterService(SimulatedMembers members) : Cluster.ClusterBase
    {
        public override Task<MemberListResponse> MemberList(MemberListRequest request, ServerCallContext context) =>
            Task.FromResult(members.Find(context).Cluster.List());

        public override Task<MemberAddResponse> MemberAdd(MemberAddRequest request, ServerCallContext context)
        {
            members.Find(context).Cluster.Add(request);
            return Task.FromResult(new MemberAddResponse());
        }

        public override Task<MemberPromoteResponse> MemberPromote(MemberPromoteRequest request, ServerCallContext context)
        {
            members.Find(context).Cluster.Promote(request.ID);
            return Task.FromResult(new MemberPromoteResponse());
        }

        public override Task<MemberRemoveResponse> MemberRemove(MemberRemoveRequest request, ServerCallContext context)
        {
            members.Find(context).Cluster.Remove(request.ID);
            return Task.FromResult(new MemberRemoveResponse());
        }
    }

    private sealed class MaintenanceService(SimulatedMembers members) : Maintenance.MaintenanceBase
    {
        // Simulated members store no keys, so all of them have the same revision and hash.
        public override Task<StatusResponse> Status(StatusRequest request, ServerCallContext context) =>
            Task.FromResult(new StatusResponse { Header = new() { Revision = 1 } });

        public override Task<HashKVResponse> HashKV(HashKVRequest request, ServerCallContext context) => Task.FromResult(new HashKVResponse());

        public override Task<MoveLeaderResponse> MoveLeader(MoveLeaderRequest request, ServerCallContext context)
        {
            members.Find(context).Cluster.MoveLeader(request.TargetID);
            return Task.FromResult(new MoveLeaderResponse());
        }
    }
}
