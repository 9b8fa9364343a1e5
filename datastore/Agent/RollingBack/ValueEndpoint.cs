// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Raft.AgentApi;

namespace Raft.Agent.RollingBack;

/// <summary>Hands the values of a preview to the client that has asked for them.</summary>
internal static class ValueEndpoint
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    /// <summary>Serves until the client has fetched the values, or has failed to do so in time.</summary>
    public static async Task ServeAsync(
        ValueReader reader, List<PreviewedValues> values, Action onListening, CancellationToken cancellationToken)
    {
        var fetched = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, reader.Port));
        await using var application = builder.Build();
        application.Run(async context =>
        {
            var token = context.Request.Headers.Authorization.ToString().Split(' ')[^1];
            if (Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(token))) != reader.TokenSha256)
            {
                context.Response.StatusCode = StatusCodes.Status401Unauthorized;
                return;
            }

            await context.Response.WriteAsJsonAsync(values, JsonSerializerOptions.Web, context.RequestAborted);
            fetched.TrySetResult();
        });
        await application.StartAsync(cancellationToken);
        onListening();
        await Task.WhenAny(fetched.Task, Task.Delay(Timeout, cancellationToken));
        await application.StopAsync(cancellationToken);
    }
}
