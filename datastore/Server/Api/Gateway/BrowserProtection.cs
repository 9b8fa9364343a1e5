// SPDX-License-Identifier: Apache-2.0

using System.Net;
using Grpc.Core;
using Microsoft.AspNetCore.Cors.Infrastructure;
using Raft.Server.Connections;
using Raft.Server.Settings;

namespace Raft.Server.Api.Gateway;

/// <summary>
/// Protects the JSON gateway against cross-site request forgery (CSRF) and DNS rebinding. Rejecting CORS preflight requests is not enough,
/// because browsers send simple requests, such as forms and <c>text/plain</c>, without a preflight. However, browsers add an Origin header
/// to every POST request and WebSocket handshake. This server hosts no pages, so it rejects every origin that --cors does not allow. That
/// includes same-origin requests, because DNS rebinding can point an attacker's host name at this server.
/// </summary>
internal static class BrowserProtection
{
    /// <summary>
    /// Applies --cors and --host-whitelist to the endpoints. gRPC endpoints need neither, because browsers cannot send the gRPC content
    /// type cross-origin without a CORS preflight request.
    /// </summary>
    public static RouteGroupBuilder ProtectFromBrowsers(this RouteGroupBuilder endpoints, ServerOptions options) => endpoints
        .RequireCors(policy =>
        {
            policy.WithMethods("POST", "GET", "OPTIONS", "PUT", "DELETE").WithHeaders("accept", "content-type", "authorization");
            _ = options.Cors.Contains("*") ? policy.AllowAnyOrigin() : policy.WithOrigins([.. options.Cors]);
        })
        .WithMetadata(new AllowedHosts(options.HostWhitelist.ToHashSet(StringComparer.OrdinalIgnoreCase)));

    /// <summary>Adds the browser protection middleware if the endpoint is protected.</summary>
    public static void UseBrowserProtection(this IApplicationBuilder pipeline, Endpoint endpoint)
    {
        if (endpoint.Metadata.GetMetadata<AllowedHosts>() is not null)
        {
            pipeline.Use(CheckAsync).UseCors();
        }
    }

    private static Task CheckAsync(HttpContext context, RequestDelegate next)
    {
        var metadata = context.GetEndpoint()!.Metadata;
        var host = context.Request.Host.Host;

        // As in etcd, skip the Host header check for HTTPS. DNS rebinding does not work over TLS, because the server's certificate does not
        // match the attacker's host name.
        if (!context.Request.IsHttps && !metadata.GetRequiredMetadata<AllowedHosts>().Permit(host)
            && context.Features.Get<ListenerFeature>()?.Listener is Listeners.Client or Listeners.ClientHttp)
        {
            return RejectAsync(
                context, HttpStatusCode.MisdirectedRequest,
                $"unknown host name '{host}' in an HTTP request: use TLS, or add the name to --host-whitelist");
        }

        var policy = metadata.GetRequiredMetadata<ICorsPolicyMetadata>().Policy;
        var origin = context.Request.Headers.Origin.ToString();
        return origin.Length == 0 || policy.AllowAnyOrigin || policy.IsOriginAllowed(origin)
            ? next(context)
            : RejectAsync(
                context, HttpStatusCode.Forbidden,
                $"cross-origin requests from '{origin}' are not allowed: add the origin to --cors");
    }

    private static Task RejectAsync(HttpContext context, HttpStatusCode status, string reason)
    {
        context.Response.StatusCode = (int)status;
        return context.Response.WriteAsJsonAsync(
            new GatewayError(reason, reason, (int)StatusCode.PermissionDenied), GatewayErrorJson.Default.GatewayError);
    }

    private sealed record AllowedHosts(HashSet<string> Names)
    {
        public bool Permit(string name) => Names.Contains("*") || Names.Contains(name);
    }
}
