// SPDX-License-Identifier: Apache-2.0

using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Grpc.Net.Client;
using k8s.Models;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.EndToEnd.Tests.Environment;

/// <summary>The client certificate and the trusted CAs. The operator stores both in a Secret.</summary>
internal sealed record ClientIdentity(X509Certificate2? Certificate, X509Certificate2Collection Authorities)
{
    public static ClientIdentity From(V1Secret secret)
    {
        string Text(string key) => System.Text.Encoding.UTF8.GetString(secret.Data[key]);
        var authorities = new X509Certificate2Collection();
        authorities.ImportFromPem(Text("ca.crt"));
        return new ClientIdentity(X509Certificate2.CreateFromPem(Text("tls.crt"), Text("tls.key")), authorities);
    }

    /// <summary>Verifies that the server certificate matches the host name and chains to the cluster CA.</summary>
    public bool Trusts(X509Certificate? certificate, SslPolicyErrors errors)
    {
        if (certificate is not X509Certificate2 presented || errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch))
            return false;
        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.CustomTrustStore.AddRange(Authorities);
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        return chain.Build(presented);
    }
}

/// <summary>A gRPC channel to a pod or a Service. A new pod with the same name needs a new connection.</summary>
internal sealed class MemberConnection : IDisposable
{
    private const int ClientPort = 2379;
    private readonly GrpcChannel _channel;

    public MemberConnection(V1Pod pod, string dnsName, ClientIdentity? identity, PodDialer dialer, int port = ClientPort)
        : this(pod.Name(), dnsName, identity, CreateHandler(pod, dialer, port), port)
    {
    }

    /// <summary>Connects as the handler does, and disposes of it.</summary>
    public MemberConnection(string name, string dnsName, ClientIdentity? identity, SocketsHttpHandler handler, int port = ClientPort)
    {
        Name = name;
        if (identity is not null)
        {
            handler.SslOptions = new SslClientAuthenticationOptions
            {
                ClientCertificates = identity.Certificate is null ? [] : [identity.Certificate],
                RemoteCertificateValidationCallback = (_, certificate, _, errors) => identity.Trusts(certificate, errors),
            };
        }

        _channel = GrpcChannel.ForAddress(
            $"{(identity is null ? "http" : "https")}://{dnsName}:{port}",
            new GrpcChannelOptions
            {
                HttpHandler = handler,
                DisposeHttpClient = true,
                MaxReceiveMessageSize = 64 << 20,
                // Reconnects quickly after a failure, so that the tests measure cluster downtime rather than client backoff.
                InitialReconnectBackoff = TimeSpan.FromMilliseconds(50),
                MaxReconnectBackoff = TimeSpan.FromMilliseconds(200),
            });
        KeyValue = new KV.KVClient(_channel);
        Members = new Protocol.Etcd.Cluster.ClusterClient(_channel);
        Maintenance = new Maintenance.MaintenanceClient(_channel);
    }

    /// <summary>The name of the pod, which is also the name of the member.</summary>
    public string Name { get; }

    public KV.KVClient KeyValue { get; }

    public Protocol.Etcd.Cluster.ClusterClient Members { get; }

    public Maintenance.MaintenanceClient Maintenance { get; }

    public Auth.AuthClient Auth => new(_channel);

    public Watch.WatchClient Watches => new(_channel);

    public Lease.LeaseClient Leases => new(_channel);

    public Sessions.SessionsClient Sessions => new(_channel);

    public Bootstrap.BootstrapClient Bootstrap => new(_channel);

    public Archive.ArchiveClient Archive => new(_channel);

    /// <summary>Returns the status that the operator reads. It is available even if the member is not running.</summary>
    public async Task<WatchStatusResponse> GetStatusAsync()
    {
        using var call = new MemberStatus.MemberStatusClient(_channel)
            .Watch(new() { Once = true }, deadline: DateTime.UtcNow.AddSeconds(5));
        Assert.True(await call.ResponseStream.MoveNext(CancellationToken.None));
        return call.ResponseStream.Current;
    }

    public async Task EnableAuthenticationAsync(params string[] administrators)
    {
        foreach (var user in administrators)
        {
            await Auth.UserAddAsync(new() { Name = user, Options = new() { NoPassword = true } });
            await Auth.UserGrantRoleAsync(new() { User = user, Role = "root" });
        }

        await Auth.AuthEnableAsync(new());
    }

    public void Dispose() => _channel.Dispose();

    private static SocketsHttpHandler CreateHandler(V1Pod pod, PodDialer dialer, int port) => new()
    {
        ConnectTimeout = TimeSpan.FromSeconds(1),
        KeepAlivePingDelay = TimeSpan.FromSeconds(1),
        KeepAlivePingTimeout = TimeSpan.FromSeconds(1),
        ConnectCallback = (_, stop) => dialer.DialAsync(pod, port, stop),
    };
}
