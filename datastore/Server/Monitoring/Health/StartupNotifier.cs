// SPDX-License-Identifier: Apache-2.0

using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Hosting.Systemd;

namespace Raft.Server.Monitoring.Health;

/// <summary>
/// Notifies systemd and the log once the member can serve requests. <c>AddSystemd</c> would do so before a leader exists.
/// </summary>
internal sealed class StartupNotifier(
    Readiness readiness, IServer server, IHostApplicationLifetime lifetime, ILogger<StartupNotifier> logger) : BackgroundService
{
    private readonly SystemdNotifier _systemd = new();

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        while (!lifetime.ApplicationStarted.IsCancellationRequested)
            await timer.WaitForNextTickAsync(stoppingToken);
        var urls = server.Features.GetRequiredFeature<IServerAddressesFeature>().Addresses;
        logger.Listening(urls);

        while (readiness.GetReadinessError() is not null)
            await timer.WaitForNextTickAsync(stoppingToken);
        logger.Ready();
        try
        {
            _systemd.Notify(ServiceState.Ready);
        }
        catch (System.Net.Sockets.SocketException error)
        {
            logger.SettingNotice($"Cannot use NOTIFY_SOCKET: {error.Message}");
        }
    }
}
