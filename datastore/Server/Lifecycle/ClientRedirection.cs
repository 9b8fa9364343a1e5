// SPDX-License-Identifier: Apache-2.0

using Raft.Server.Connections;
using Raft.Server.Lifecycle.Running;

namespace Raft.Server.Lifecycle;

/// <summary>
/// Asks the clients of a sick member to reconnect (GOAWAY in HTTP/2). A client keeps its connection however many requests time out, and
/// a Service or a load balancer can route only new connections to another member. Calls in flight continue, and new connections are
/// accepted, so that the operator and the probes still reach the member.
/// </summary>
internal sealed class ClientRedirection(MemberHost host, AcceptedConnections clients, TimeProvider time, ILogger<ClientRedirection> logger)
    : BackgroundService
{
    /// <summary>Limits the handshakes that the healthy members get at once.</summary>
    private const int ConnectionsPerRoundMax = 250;

    private static readonly TimeSpan RoundInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>A client that knows only this member comes back at once, and must not spend its time reconnecting.</summary>
    private static readonly TimeSpan AgeMin = TimeSpan.FromSeconds(5);

    /// <summary>If the host fails to start, it cancels this task, and would log the cancellation as a crash.</summary>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            await RunAsync(stoppingToken);
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // The server is stopping.
        }
    }

    private async Task RunAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(RoundInterval, time);
        var hasLogged = false;
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            if (host.Running?.Health is not { TurnsClientsAway: true } health)
            {
                hasLogged = false;
            }
            else if (await health.IsAnotherHealthyAsync(stoppingToken) && RedirectSome() && !hasLogged)
            {
                hasLogged = true;
                logger.RedirectingClients(MemberHealth.Describe(health.Ailment));
            }
        }
    }

    private bool RedirectSome()
    {
        // A held connection carries no calls, and closing it would lengthen its client's pauses between attempts to connect.
        var due = clients.All
            .Where(static client => !client.IsHeld && !client.IsRedirected && client.Age >= AgeMin)
            .Take(ConnectionsPerRoundMax)
            .ToList();
        foreach (var client in due)
            client.Redirect();
        return due.Count > 0;
    }
}
