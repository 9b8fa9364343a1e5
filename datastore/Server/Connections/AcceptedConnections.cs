// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Raft.Server.Connections;

/// <summary>The open connections to the client ports. Thread-safe.</summary>
internal sealed class AcceptedConnections(TimeProvider time)
{
    /// <summary>A stop no longer waits for a client that has neither sent nor read for this long.</summary>
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan SampleInterval = TimeSpan.FromMilliseconds(250);

    private readonly ConcurrentDictionary<AcceptedConnection, bool> _open = new();

    public ICollection<AcceptedConnection> All => _open.Keys;

    public void Track(ListenOptions listen) => listen.Use(next => async connection =>
    {
        var client = new AcceptedConnection(connection, time);
        connection.Features.Set(client);
        _open[client] = true;
        try
        {
            await ReuseNotice.ServeAsync(connection, next, time);
        }
        finally
        {
            _open.TryRemove(client, out _);
            client.End();
        }
    });

    /// <summary>Asks all clients to reconnect, and waits until they have left or their notice has ended. Streams stay open.</summary>
    public Task RedirectAllAsync(CancellationToken cancellation) => WaitForEndAsync(RedirectAll(), CloseAnnouncement.Notice, cancellation);

    /// <summary>Lets the time until <see cref="WaitForLastCallsAsync"/> count towards the silence of the clients.</summary>
    public void StartMeasuringSilence()
    {
        foreach (var client in All)
            client.MeasureSilence();
    }

    /// <summary>Waits until each client has left or fallen silent. Call it once, after the announcement.</summary>
    public async Task WaitForLastCallsAsync(CancellationToken timeout)
    {
        while (!timeout.IsCancellationRequested)
        {
            var active = All.Where(static client => client.MeasureSilence() < SilenceMax).ToList();
            if (active.Count == 0)
                return;
            await WaitForEndAsync(active, SampleInterval, timeout);
        }
    }

    /// <summary>Gives the remaining clients a moment to read their errors and to leave, and then resets their connections.</summary>
    public void ResetAllSoon()
    {
        foreach (var client in RedirectAll())
            client.ResetSoon();
    }

    private ICollection<AcceptedConnection> RedirectAll()
    {
        var clients = All;
        foreach (var client in clients)
            client.Redirect();
        return clients;
    }

    private async Task WaitForEndAsync(IEnumerable<AcceptedConnection> clients, TimeSpan timeout, CancellationToken cancellation)
    {
        var ended = Task.WhenAll(clients.Select(static client => client.Ended));
        await ended.WaitAsync(timeout, time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
