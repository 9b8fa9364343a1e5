// SPDX-License-Identifier: Apache-2.0

using Raft.Metrics;

namespace Raft.Operator.Host.Endpoints;

/// <summary>Serves the operator's metrics in the Prometheus text format.</summary>
internal static class ScrapeEndpoint
{
    public static void MapMetrics(this WebApplication application, MetricSet metrics) => application.MapGet("/metrics", async context =>
    {
        context.Response.ContentType = MetricWriter.ContentType;
        await context.Response.StartAsync(context.RequestAborted);
        MetricSet.Write(context.Response.BodyWriter, metrics, ProcessMetrics.All);
    });
}
