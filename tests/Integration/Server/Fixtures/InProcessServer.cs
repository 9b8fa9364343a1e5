// SPDX-License-Identifier: Apache-2.0

using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Raft.Server.Lifecycle;
using Raft.Server.Limits;
using Raft.Server.Settings;

namespace Raft.Server.Tests.Fixtures;

/// <summary>A server inside the test process, for tests that need its services or do not need a separate process.</summary>
internal sealed class InProcessServer : IAsyncDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("raft-server-tests-");
    private readonly WebApplication _app;

    private InProcessServer(IReadOnlyList<string> arguments, Func<ServerOptions, ServerOptions> change)
    {
        string[] defaults =
        [
            $"--data-dir={DataDirectory}", "--log-level=error", "--bcrypt-cost=4", $"--listen-client-urls={ClientUrl}",
            $"--listen-peer-urls={PeerUrl}",
        ];
        var remaining = defaults
            .Where(
                option => !arguments.Any(argument => argument.StartsWith(option[..(option.IndexOf('=') + 1)], StringComparison.Ordinal)));
        using var problems = new StringWriter();
        var (options, _) = OptionsReader.Read([.. remaining, .. arguments], static _ => null, problems);
        Assert.True(options is not null, problems.ToString());
        _app = ServerApplication.Build(change(options), NullLogger.Instance);
    }

    public string ClientUrl { get; } = $"http://127.0.0.1:{FreePort.Take()}";

    public string PeerUrl { get; } = $"http://127.0.0.1:{FreePort.Take()}";

    public string DataDirectory => $"{_folder.FullName}/data";

    public WebApplication Application => _app;

    /// <summary>Starts a single-member cluster or, with --initial-cluster-state=await, an uninitialized member.</summary>
    public static Task<InProcessServer> StartAsync(params string[] arguments) => StartAsync(static options => options, arguments);

    /// <param name="change">Sets options that no flag can set.</param>
    public static Task<InProcessServer> StartAsync(Func<ServerOptions, ServerOptions> change, params string[] arguments) =>
        StartAsync(new InProcessServer(arguments, change));

    /// <param name="resize">Changes the sizes of limits before the member starts.</param>
    public static Task<InProcessServer> StartWithLimitsAsync(Action<LimitTable> resize, params string[] arguments)
    {
        var server = new InProcessServer(arguments, static options => options);
        resize(server._app.Services.GetRequiredService<LimitTable>());
        return StartAsync(server);
    }

    private static async Task<InProcessServer> StartAsync(InProcessServer server)
    {
        await server._app.Services.GetRequiredService<MemberHost>().StartAsync(default);
        await server._app.StartAsync();
        return server;
    }

    public async ValueTask DisposeAsync()
    {
        await _app.DisposeAsync();

        // A rewrite of the store can outlast the member, which normally ends with its process.
        await Until.TrueAsync("the data is deleted", () => Record.Exception(() => _folder.Delete(recursive: true)) is null);
    }
}
