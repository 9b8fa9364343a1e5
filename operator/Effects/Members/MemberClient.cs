// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Grpc.Net.Client;
using Raft.Client;

namespace Raft.Operator.Effects.Members;

/// <summary>A connection to a member's client port or peer port. It is established lazily on the first call.</summary>
/// <param name="host">DNS name in the member's certificates.</param>
/// <param name="address">
/// IP address of the pod. The channel does not resolve <paramref name="host"/>, because a new pod's DNS record may not exist yet.
/// </param>
/// <param name="port">The client port or the peer port.</param>
/// <param name="credentials">Credentials for this port, or null if the cluster does not use TLS.</param>
/// <param name="responseBytesMax">The size limit for a response, or null for none.</param>
internal sealed class MemberClient(string host, string address, int port, TlsCredentials? credentials, int? responseBytesMax = 4 << 20)
    : IDisposable
{
    private readonly GrpcChannel _channel = CreateChannel(host, address, port, credentials, responseBytesMax);

    public string Address { get; } = address;

    public CallInvoker Invoker => _channel.CreateCallInvoker();

    /// <summary>
    /// The client for the Bootstrap service, which reads and sets the member's identity. No other service requires the peer port.
    /// </summary>
    public Protocol.V1.Bootstrap.BootstrapClient Bootstrap => new(_channel);

    public Protocol.Etcd.Cluster.ClusterClient Cluster => new(_channel);

    public Protocol.V1.MemberStatus.MemberStatusClient Status => new(_channel);

    public Protocol.Etcd.Maintenance.MaintenanceClient Maintenance => new(_channel);

    public Protocol.Etcd.Auth.AuthClient Auth => new(_channel);

    public Protocol.V1.Passwords.PasswordsClient Passwords => new(_channel);

    public Protocol.V1.Tenants.TenantsClient Tenants => new(_channel);

    public Protocol.V1.Revisions.RevisionsClient Revisions => new(_channel);

    public Protocol.V1.Standby.StandbyClient Standby => new(_channel);

    public Protocol.Etcd.KV.KVClient Keys => new(_channel);

    public Protocol.Etcd.Watch.WatchClient Watches => new(_channel);

    public void Dispose() => _channel.Dispose();

    private static GrpcChannel CreateChannel(string host, string address, int port, TlsCredentials? credentials, int? responseBytesMax) =>
        new MemberChannel(new($"{(credentials is null ? "http" : "https")}://{host}:{port}"))
        {
            Address = address,
            ReadTls = () => credentials!.ForClient(),
            ConnectTimeout = TimeSpan.FromSeconds(2),
            ResponseBytesMax = responseBytesMax,
        }.Open();
}
