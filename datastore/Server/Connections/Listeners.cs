// SPDX-License-Identifier: Apache-2.0

using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Raft.Server.Connections;

/// <summary>The kinds of listeners. Each has its own URLs and TLS settings, and serves its own endpoints.</summary>
[Flags]
internal enum Listeners
{
    None = 0,

    /// <summary>--listen-client-urls: etcd's API, its JSON gateway, health checks and metrics.</summary>
    Client = 1,

    /// <summary>--listen-peer-urls: peer traffic and the operator's bootstrap requests.</summary>
    Peer = 2,

    /// <summary>--listen-metrics-urls: health checks and metrics.</summary>
    Metrics = 4,

    /// <summary>--listen-client-http-urls: takes over everything but gRPC from the client listeners.</summary>
    ClientHttp = 8,
}

/// <summary>The kind of listener that accepted a connection.</summary>
internal sealed record ListenerFeature(Listeners Listener);

/// <summary>The listeners that serve an endpoint.</summary>
internal sealed record ListenerMetadata(Listeners Listeners);

/// <summary>
/// Serves each endpoint only on the listeners named in its metadata; an endpoint without this metadata is not served at all. The check
/// compares the matched endpoint with the listener that accepted the connection. Paths, ports and host names are unsuitable: routing
/// ignores the case of a path, two listeners can share a port number on different addresses, and the client chooses the host name.
/// </summary>
internal static class ListenerRouting
{
    /// <summary>Tags each connection with its listener. Must be called before TLS and protocol detection.</summary>
    public static void Mark(this ListenOptions listen, Listeners listener)
    {
        var feature = new ListenerFeature(listener);
        listen.Use(next => connection =>
        {
            connection.Features.Set(feature);
            return next(connection);
        });
    }

    public static TBuilder ServeOn<TBuilder>(this TBuilder endpoints, Listeners listeners)
        where TBuilder : IEndpointConventionBuilder =>
        endpoints.WithMetadata(new ListenerMetadata(listeners));

    /// <summary>Adds middleware that hides the endpoint from requests that arrive on any other listener.</summary>
    /// <param name="otherwise">Serves those requests.</param>
    public static void RequireListener(this IApplicationBuilder pipeline, Listeners listeners, RequestDelegate otherwise) =>
        pipeline.Use(next => context =>
        {
            if (context.Features.Get<ListenerFeature>() is { } connection && (listeners & connection.Listener) != Listeners.None)
            {
                return next(context);
            }

            context.SetEndpoint(null);
            return otherwise(context);
        });
}
