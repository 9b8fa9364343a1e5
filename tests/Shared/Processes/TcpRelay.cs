// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace Raft.Processes;

/// <summary>Forwards connections to a local port, as a network that can be distant, slow or faulty. Thread-safe.</summary>
public sealed class TcpRelay : IAsyncDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, FreePort.Take());
    private readonly CancellationTokenSource _ended = new();
    private readonly ConcurrentQueue<RelayedConnection> _connections = [];
    private readonly Task _running;

    /// <param name="readRequests">Splits and reorders what clients send. By default, it is forwarded as it arrives.</param>
    public TcpRelay(int targetPort, RelayedConnection.Reader? readRequests = null)
    {
        _listener.Start();
        Url = $"http://{_listener.LocalEndpoint}";
        _running = AcceptAsync(targetPort, readRequests);
    }

    public string Url { get; }

    /// <summary>The time that is added to each round trip, including that of connecting.</summary>
    public TimeSpan RoundTrip { get; init; }

    /// <summary>Limits what each connection carries to its client. Zero means no limit.</summary>
    public int BytesPerSecond { get; set; }

    /// <summary>While set, a connection whose client has begun with this text falls silent when the server next sends.</summary>
    public string? SilencedOpening { get; set; }

    /// <summary>All connections so far, including the closed ones.</summary>
    public IEnumerable<RelayedConnection> Connections => _connections;

    public long BytesToClients => _connections.Sum(static connection => connection.BytesToClient);

    public async ValueTask DisposeAsync()
    {
        await _ended.CancelAsync();
        await _running;
        _listener.Dispose();
        _ended.Dispose();
    }

    private async Task AcceptAsync(int targetPort, RelayedConnection.Reader? readRequests)
    {
        var forwarding = new List<Task>();
        try
        {
            while (true)
            {
                var connection = new RelayedConnection(this, await _listener.AcceptSocketAsync(_ended.Token));
                _connections.Enqueue(connection);
                forwarding.Add(connection.RunAsync(targetPort, readRequests, _ended.Token));
            }
        }
        catch (OperationCanceledException)
        {
            await Task.WhenAll(forwarding);
        }
    }
}
