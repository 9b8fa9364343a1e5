// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Raft.ObjectStores;

internal static class InProcessHttpServer
{
    /// <summary>Starts Kestrel on a free port, without limits on request size or data rate.</summary>
    public static async Task<WebApplication> StartAsync(RequestDelegate handle, IPAddress? address, X509Certificate2? certificate)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddSingleton<IHostLifetime>(new EmbeddedLifetime());
        builder.WebHost.UseKestrelCore().UseKestrelHttpsConfiguration().ConfigureKestrel(kestrel =>
        {
            kestrel.Limits.MaxRequestBodySize = null;
            kestrel.Limits.MinRequestBodyDataRate = null;
            kestrel.Limits.MinResponseDataRate = null;
            kestrel.Listen(address ?? IPAddress.Loopback, 0, listener =>
            {
                if (certificate is not null)
                    listener.UseHttps(certificate);
            });
        });
        var server = builder.Build();
        server.Run(handle);
        await server.StartAsync();
        return server;
    }

    /// <summary>Replaces the default lifetime, which would intercept the signals that stop the test process.</summary>
    private sealed class EmbeddedLifetime : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
