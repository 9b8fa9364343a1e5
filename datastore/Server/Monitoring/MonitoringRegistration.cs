// SPDX-License-Identifier: Apache-2.0

using Raft.Server.Calls.Wire;
using Raft.Server.Monitoring.Health;
using Raft.Server.Monitoring.Metrics;

namespace Raft.Server.Monitoring;

internal static class MonitoringRegistration
{
    public static void AddMonitoring(this IServiceCollection services)
    {
        services.AddSingleton<Readiness>();
        services.AddHostedService<StartupNotifier>();
        services.AddSingleton<GrpcHealthService>();
        services.LimitLibraryRequests<GrpcHealthService>();
        services.AddSingleton<ServerMetrics>();
        services.AddSingleton<LimitMetrics>();
        services.AddSingleton<ConnectionMetrics>();
    }
}
