// SPDX-License-Identifier: Apache-2.0

using System.IO.Compression;
using System.IO.Pipelines;
using Raft.Metrics;
using Raft.Server.Calls.Metrics;
using Raft.Server.Connections.Accepting;
using Raft.Server.Logs.Audit;
using Raft.Storage;
using Raft.Transport;

namespace Raft.Server.Monitoring.Metrics;

/// <summary>Serves <c>/metrics</c> in the Prometheus text format.</summary>
internal static class MetricsEndpoint
{
    public static IEndpointConventionBuilder MapMetrics(this IEndpointRouteBuilder endpoints)
    {
        var server = endpoints.ServiceProvider.GetRequiredService<ServerMetrics>();
        var grpc = endpoints.ServiceProvider.GetRequiredService<GrpcMetrics>();
        var connections = endpoints.ServiceProvider.GetRequiredService<ConnectionMetrics>();
        var limiter = endpoints.ServiceProvider.GetRequiredService<ConnectionLimiter>();
        var silent = endpoints.ServiceProvider.GetRequiredService<SilentConnectionRelief>();
        var limits = endpoints.ServiceProvider.GetRequiredService<LimitMetrics>();
        var audit = endpoints.ServiceProvider.GetRequiredService<AuditLog>();
        return endpoints.MapMethods("/metrics", [HttpMethods.Get, HttpMethods.Head], async context =>
        {
            context.Response.ContentType = MetricWriter.ContentType;
            context.Response.Headers.Append("Vary", "Accept-Encoding");
            var output = context.Response.BodyWriter;
            if (context.Request.GetTypedHeaders().AcceptEncoding.Any(
                coding => coding.Value.Equals("gzip", StringComparison.OrdinalIgnoreCase) && coding.Quality is not 0))
            {
                context.Response.Headers.ContentEncoding = "gzip";
                output = PipeWriter.Create(new GZipStream(context.Response.Body, CompressionLevel.Fastest, leaveOpen: true));
            }

            MetricSet.Write(
                output, server.All, grpc.All, connections.All, limiter.All, silent.All, limits.All, audit.Metrics, ProcessMetrics.All,
                StorageMetrics.All, TransportMetrics.All);
            await output.CompleteAsync();
        });
    }
}
