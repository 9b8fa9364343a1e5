// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Extensions.Caching;
using Raft.Operator.Extensions.Reconciliation;

namespace Raft.Operator.Host.Endpoints;

/// <summary>The operator's liveness and readiness endpoints.</summary>
internal static class ProbeEndpoints
{
    public static WebApplication MapHealth(this WebApplication application, CacheService caches, Watchdog watchdog)
    {
        application.MapGet("/livez", () => (caches.ExecuteTask is { IsCompleted: true } ? "the operator has stopped" : watchdog.Problem)
            is { } problem
            ? Results.Text(problem, statusCode: StatusCodes.Status503ServiceUnavailable)
            : Results.Text("ok"));
        // Standby replicas also report ready, because their caches are synchronized and they can take over.
        application.MapGet("/readyz", () => caches is { Synchronized.IsCompletedSuccessfully: true, Problem: null }
            ? Results.Text("ok")
            : Results.Text(caches.Problem ?? "the caches are not synchronized yet", statusCode: StatusCodes.Status503ServiceUnavailable));
        return application;
    }
}
