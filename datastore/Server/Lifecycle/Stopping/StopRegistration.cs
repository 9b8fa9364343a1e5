// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Lifecycle.Stopping;

internal static class StopRegistration
{
    public static void AddGracefulStop(this IServiceCollection services)
    {
        services.AddSingleton<GracefulStop>();
        services.Configure<HostOptions>(host => host.ShutdownTimeout = Timeout.InfiniteTimeSpan); // GracefulStop has the timeout
    }
}
