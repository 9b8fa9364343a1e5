// SPDX-License-Identifier: Apache-2.0

using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Raft.Server.Connections.Accepting;
using Raft.Server.Connections.Tls;
using Raft.Server.Settings;
using Raft.Transport;

namespace Raft.Server.Connections;

internal static class ConnectionRegistration
{
    /// <exception cref="CertificateException">A certificate file cannot be used.</exception>
    public static void AddConnections(this WebApplicationBuilder builder, ServerOptions options, ILogger startLogger)
    {
        builder.WebHost.UseKestrelCore();
        var listenSockets = new ListenSockets(options.DeadClientTimeout, TimeProvider.System);
        builder.WebHost.UseSockets(sockets =>
        {
            sockets.MaxReadBufferSize = options.Memory.SocketBufferBytes;
            sockets.Backlog = ushort.MaxValue; // the kernel applies its own maximum
            sockets.CreateBoundListenSocket = listenSockets.Create;
        });

        var certificates = MemberCertificates.Load(options, startLogger);
        builder.WebHost.ConfigureKestrel(
            kestrel => ListenerConfiguration.Configure(kestrel, options, certificates.Client, certificates.Peer));

        var services = builder.Services;
        services.AddSingleton(listenSockets);
        services.AddSingleton(certificates);
        services.AddHostedService(_ => new OpenConnectionCheck(certificates.All, TimeProvider.System));
        services.AddSingleton<IMemoryPoolFactory<byte>>(_ => new BlockPool(options.Memory.IdleBufferBytes));
        services.AddSingleton<SocketTransportFactory>();
        services.AddSingleton<ConnectionLimiter>();
        services.AddSingleton<IConnectionListenerFactory>(static provider => provider.GetRequiredService<ConnectionLimiter>());
        services.AddSingleton<SilentConnectionRelief>();
        services.AddHostedService(static provider => provider.GetRequiredService<SilentConnectionRelief>());
        services.AddSingleton<HandshakeTurns>();
        services.AddSingleton<AcceptedConnections>();
        services.AddPeerEndpoint();
    }
}
