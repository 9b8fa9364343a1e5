// SPDX-License-Identifier: Apache-2.0

using Raft.Server.Calls.Metrics;
using Raft.Server.Calls.Tracing;

namespace Raft.Server.Calls.Reports;

internal static class ReportRegistration
{
    public static void AddCallReports(this IServiceCollection services)
    {
        services.AddSingleton<LoadTable>();
        services.AddSingleton<CallAccounting>();
        services.AddSingleton<GrpcMetrics>();
        services.AddSingleton<CallAudit>();
        services.AddSingleton<CallTracer>();
        services.AddSingleton<CallReports>();
    }
}
