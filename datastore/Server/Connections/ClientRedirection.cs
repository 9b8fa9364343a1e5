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

    /// <summary>A stopping member aborts a connection that has sent nothing for this long.</summary>
    private static readonly TimeSpan StallTime = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<IConnectionLifetimeNotificationFeature, OpenConnection> _connections = new();

    public void Track(ListenOptions listen) => listen.Use(next => async connection =>
    {
        var lifetime = connection.Features.GetRequiredFeature<IConnectionLifetimeNotificationFeature>();
        var open = new OpenConnection(connection.Features.GetRequiredFeature<GracefulConnection>(), time.GetTimestamp());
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
    public async Task RedirectAllAsync(CancellationToken cancellation)
    {
        var leaving = Task.WhenAll(RedirectAll().Select(static open => open.Ended.Task));
        await leaving.WaitAsync(CloseAnnouncement.Notice, time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Waits for the last responses of a stopping member, but aborts a connection whose client no longer reads them.</summary>
    public Task CloseAllAsync(CancellationToken cancellation) => Task.WhenAll(RedirectAll().Select(open => CloseAsync(open, cancellation)));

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

    private async Task CloseAsync(OpenConnection open, CancellationToken cancellation)
    {
        var ended = open.Ended.Task;
        while (!ended.IsCompleted && !cancellation.IsCancellationRequested)
        {
            var sentBytes = open.Transport.SentBytes;
            await ended.WaitAsync(StallTime, time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (open.Transport.SentBytes == sentBytes)
                open.Transport.Abort();
        }
    }

    private List<OpenConnection> RedirectAll()
    {
        var all = _connections.ToArray();
        foreach (var (lifetime, _) in all)
            lifetime.RequestClose();
        return [.. all.Select(static open => open.Value)];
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

    private sealed record OpenConnection(GracefulConnection Transport, long AcceptedAt)
    {
        public TaskCompletionSource Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
