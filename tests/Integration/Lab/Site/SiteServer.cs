// SPDX-License-Identifier: Apache-2.0

using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.FileProviders;
using Microsoft.Extensions.Logging;

namespace Raft.Lab.Tests.Site;

/// <summary>Serves the built site as static files below a path, as GitHub Pages does.</summary>
public sealed class SiteServer : IAsyncLifetime
{
    private WebApplication? _server;

    public static string Folder { get; } = Repository.Find("artifacts/site");

    public string Address => $"{_server!.Urls.Single()}/raft/";

    public async ValueTask InitializeAsync()
    {
        Assert.True(Directory.Exists(Folder), $"{Folder} does not exist; run 'make docs SERVE=0'");
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        _server = builder.Build();
        _server.UseFileServer(new FileServerOptions { FileProvider = new PhysicalFileProvider(Folder), RequestPath = "/raft" });
        await _server.StartAsync();
    }

    public ValueTask DisposeAsync() => _server?.DisposeAsync() ?? ValueTask.CompletedTask;
}
