// SPDX-License-Identifier: Apache-2.0

using Raft.Metrics;
using Raft.Server.Connections;
using Raft.Storage;
using Raft.Transport;

namespace Raft.Server.Metrics;

/// <summary>Serves <c>/metrics</c> in the Prometheus text format.</summary>
internal static class MetricsEndpoint
{
    public static IEndpointConventionBuilder MapMetrics(this IEndpointRouteBuilder endpoints)
    {
        var server = endpoints.ServiceProvider.GetRequiredService<ServerMetrics>();
        var grpc = endpoints.ServiceProvider.GetRequiredService<GrpcMetrics>();
        var connections = endpoints.ServiceProvider.GetRequiredService<ConnectionMetrics>();
        var limiter = endpoints.ServiceProvider.GetRequiredService<ConnectionLimiter>();
        return endpoints.MapGet("/metrics", async context =>
        {
            context.Response.ContentType = MetricWriter.ContentType;
            MetricSet.Write(
                context.Response.BodyWriter, server.All, grpc.All, connections.All, limiter.All, ProcessMetrics.All, StorageMetrics.All,
                TransportMetrics.All);
            await context.Response.BodyWriter.FlushAsync(context.RequestAborted);
        });
    }
}
