// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Raft.Server.Lifecycle;

namespace Raft.Server.Connections;

/// <summary>
/// Asks the clients of a sick member to reconnect (GOAWAY in HTTP/2). A client keeps its connection however many requests time out, and
/// a Service or a load balancer can route only new connections to another member. Calls in flight continue, and new connections are
/// accepted, so that the operator and the probes still reach the member.
/// </summary>
internal sealed class ClientRedirection(MemberHost host, TimeProvider time, ILogger<ClientRedirection> logger) : BackgroundService
{
    /// <summary>Limits the handshakes that the healthy members get at once.</summary>
    private const int ConnectionsPerRoundMax = 250;

    private static readonly TimeSpan RoundInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>A client that knows only this member comes back at once, and must not spend its time reconnecting.</summary>
    private static readonly TimeSpan AgeMin = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<IConnectionLifetimeNotificationFeature, OpenConnection> _connections = new();

    public void Track(ListenOptions listen) => listen.Use(next => async connection =>
    {
        var lifetime = connection.Features.GetRequiredFeature<IConnectionLifetimeNotificationFeature>();
        var open = new OpenConnection(time.GetTimestamp());
        _connections[lifetime] = open;
        try
        {
            await next(connection);
        }
        finally
        {
            _connections.TryRemove(lifetime, out _);
            open.Ended.SetResult();
        }
    });

    /// <summary>Asks all clients to reconnect, and waits until they have left or their notice has ended. Streams stay open.</summary>
    public Task RedirectAllAsync(CancellationToken cancellation) => CloseAllAsync(CloseAnnouncement.Notice, cancellation);

    /// <summary>Asks all clients to reconnect, and waits until their connections have closed or the time has passed.</summary>
    public async Task CloseAllAsync(TimeSpan timeout, CancellationToken cancellation)
    {
        var open = _connections.ToArray();
        foreach (var (lifetime, _) in open)
            lifetime.RequestClose();
        var closing = Task.WhenAll(open.Select(static connection => connection.Value.Ended.Task));
        await closing.WaitAsync(timeout, time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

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
            // The connections of a member that is catching up wait for their handshake, and must not be closed.
            if (host.Running is not { Start.IsCatchingUp: false, Health: { TurnsClientsAway: true } health })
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
        var due = _connections
            .Where(open => !open.Key.ConnectionClosedRequested.IsCancellationRequested)
            .Where(open => time.GetElapsedTime(open.Value.AcceptedAt) >= AgeMin)
            .Take(ConnectionsPerRoundMax)
            .ToList();
        foreach (var (lifetime, _) in due)
            lifetime.RequestClose();
        return due.Count > 0;
    }

    private sealed record OpenConnection(long AcceptedAt)
    {
        public TaskCompletionSource Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
