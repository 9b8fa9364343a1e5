// SPDX-License-Identifier: Apache-2.0

using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Raft.Transport.Listening;

namespace Raft.Transport;

/// <summary>Hosts the peer protocol in an ASP.NET Core application.</summary>
public static class PeerHosting
{
    /// <summary>Registers the peer protocol services, including the <see cref="PeerEndpoint"/>.</summary>
    public static IServiceCollection AddPeerEndpoint(this IServiceCollection services)
    {
        services.TryAddSingleton<PeerEndpoint>();
        services.AddSingleton<PeerConnectionHandler>();
        services.AddSingleton<PeerListenerFactory>();
        services.AddSingleton<IConnectionListenerFactory>(static services => services.GetRequiredService<PeerListenerFactory>());
        return services;
    }

    /// <summary>
    /// Serves the peer protocol on a port, in addition to HTTP/2. Peers are fully trusted, so the port must either be reachable only by
    /// members or require client certificates. Call this method after <c>UseHttps</c>.
    /// </summary>
    /// <param name="isTls">Whether the port uses TLS.</param>
    /// <param name="limit">
    /// Without TLS, the port has its own listener, which enforces this limit. The caller releases the connections that reach Kestrel.
    /// </param>
    public static ListenOptions UsePeerProtocol(this ListenOptions listen, bool isTls, IConnectionLimit? limit = null)
    {
        if (!isTls)
        {
            listen.ApplicationServices.GetRequiredService<PeerListenerFactory>().Add(listen.EndPoint, limit);
        }

        var handler = listen.ApplicationServices.GetRequiredService<PeerConnectionHandler>();
        listen.Use(next => connection => handler.ServeAsync(connection, next));
        return listen;
    }
}
