// SPDX-License-Identifier: Apache-2.0

using Raft.AgentApi;

namespace Raft.Agent;

/// <summary>
/// Serves the progress of the task. The endpoint is unauthenticated, so it is read-only and does not expose keys or values.
/// </summary>
internal static class StatusEndpoint
{
    private const int ConnectionsMax = 64;

    public static async Task<WebApplication> StartAsync(string url, Func<AgentStatus> getStatus)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Limits.MaxConcurrentConnections = ConnectionsMax);
        builder.Services.AddRoutingCore();

        var application = builder.Build();
        application.Urls.Add(url);
        application.MapGet(AgentProtocol.StatusPath, context =>
        {
            context.Response.ContentType = "application/json";
            return context.Response.WriteAsync(AgentProtocol.Encode(getStatus()), context.RequestAborted);
        });
        await application.StartAsync();
        return application;
    }
}
