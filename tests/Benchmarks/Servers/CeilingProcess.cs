// SPDX-License-Identifier: Apache-2.0

using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Raft.Benchmarks.Servers;

/// <summary>
/// A no-op server that uses the same libraries and settings as the datastore, but responds immediately and stores nothing. It establishes
/// the performance ceiling for gRPC services on this machine. Only a server that bypasses these services, for example to batch writes to
/// many streams, can be faster.
/// </summary>
internal static class CeilingProcess
{
    public const string Command = "ceiling";

    public static async Task<int> ServeAsync(int port)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            // Use the same settings as the server's Endpoints class.
            kestrel.AddServerHeader = false;
            kestrel.Limits.MinRequestBodyDataRate = null;
            kestrel.Limits.MaxRequestBodySize = null;
            kestrel.Limits.Http2.InitialConnectionWindowSize = 8 * 1024 * 1024;
            kestrel.Limits.Http2.InitialStreamWindowSize = 4 * 1024 * 1024;
            kestrel.Limits.Http2.MaxFrameSize = 256 * 1024;
            kestrel.Limits.Http2.MaxStreamsPerConnection = 100_000;
            kestrel.ListenLocalhost(port, listen => listen.Protocols = HttpProtocols.Http2);
        });
        builder.Services.AddGrpc();
        await using var app = builder.Build();
        app.MapGrpcService<KeyValueCeiling>();
        app.MapGrpcService<LeaseCeiling>();
        app.MapGrpcService<WatchCeiling>();
        await app.RunAsync();
        return 0;
    }
}
