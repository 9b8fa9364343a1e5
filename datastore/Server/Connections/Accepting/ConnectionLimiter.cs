// SPDX-License-Identifier: Apache-2.0

using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Raft.Metrics;
using Raft.Server.Connections.Tls;
using Raft.Server.Limits;
using Raft.Server.Settings;
using Raft.Transport.Listening;

namespace Raft.Server.Connections.Accepting;

/// <summary>Limits the open connections of clients, peers and probes separately, so that none of them can lock out the others.</summary>
/// <remarks>
/// Kestrel's own limit applies to each endpoint, and only after a connection has waited for a thread. This class closes an excess
/// connection before the next one is accepted. The <see cref="CallerAccounts"/> divide the limit for clients among them.
/// </remarks>
internal sealed class ConnectionLimiter : IConnectionListenerFactory
{
    private readonly SocketTransportFactory _sockets;
    private readonly CallerAccounts _accounts;
    private readonly List<(EndPoint EndPoint, ListenerLimit Limit, bool IsTls)> _endpoints = [];
    private readonly List<IConnectionListener> _clientListeners = [];
    private readonly Arrivals _clientArrivals = new();

    public ConnectionLimiter(SocketTransportFactory sockets, CallerAccounts accounts, LimitTable limits)
    {
        (_sockets, _accounts) = (sockets, accounts);
        var rejected = All.Counters("raft_server_connections_rejected_total", "Connections closed because of the limit.", "listener");
        var maxima = All.Gauges("raft_server_connections_max", "Maximum number of open connections.", "listener");
        Clients = Create("client", limits.ClientConnections);
        Peers = Create("peer", limits.PeerConnections);
        Metrics = Create("metrics", limits.MetricsConnections);

        ListenerLimit Create(string name, Limit limit)
        {
            maxima.With(name).Add(limit.Capacity);
            return new(limit, rejected.With(name));
        }
    }

    public ListenerLimit Clients { get; }

    public ListenerLimit Peers { get; }

    public ListenerLimit Metrics { get; }

    public MetricSet All { get; } = new();

    /// <summary>Counts the connections of an endpoint. Call this before adding any middleware.</summary>
    public void Apply(ListenOptions listen, ListenerLimit limit, bool isTls)
    {
        _endpoints.Add((listen.EndPoint, limit, isTls));
        listen.Use(next => async connection =>
        {
            try
            {
                var serving = next(connection);
                if (limit == Clients)
                    _clientArrivals.Remove();
                await serving;
            }
            finally
            {
                connection.Features.Get<ConnectionAccount>()?.Dispose();
                limit.Release();
            }
        });
    }

    public async ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        // For localhost, Kestrel binds an IPv4 and an IPv6 copy of the configured endpoint.
        var (_, limit, isTls) = _endpoints.Find(known => ReferenceEquals(known.EndPoint, endpoint)) is { Limit: not null } same
            ? same
            : _endpoints.Find(known => known.EndPoint.Equals(new IPEndPoint(IPAddress.Loopback, ((IPEndPoint)endpoint).Port)));
        var listener = await _sockets.BindAsync(endpoint, cancellationToken);
        if (limit != Clients)
            return new LimitedListener(listener, connection => limit.TryAcquire(connection.RemoteEndPoint));

        _clientListeners.Add(listener);
        _clientArrivals.Add();
        return new LimitedListener(listener, connection => TryEnter(connection, isTls), onClosed: _clientArrivals.Remove);
    }

    /// <summary>
    /// Refuses further clients, and waits until the server has begun to serve all accepted ones. Peers and probes can still connect.
    /// </summary>
    public async Task CloseClientPortsAsync(CancellationToken timeout)
    {
        foreach (var listener in _clientListeners)
            await listener.UnbindAsync(CancellationToken.None);
        await _clientArrivals.WaitForEndAsync(timeout);
    }

    /// <summary>The accounts enforce the limit for clients, because they can close a silent connection instead of refusing.</summary>
    private bool TryEnter(ConnectionContext connection, bool isTls)
    {
        Clients.Acquire();
        var bytes = isTls ? MemoryLimits.TlsConnectionBytes + RecordBuffers.KeptBytes : MemoryLimits.ConnectionBytes;
        if (ConnectionAccount.TryOpen(_accounts, connection.RemoteEndPoint, bytes) is not { } entry)
        {
            Clients.Reject();
            return false;
        }

        connection.Features.Set(entry);
        _clientArrivals.Add();
        return true;
    }

    internal sealed class ListenerLimit(Limit limit, Counter rejected) : IConnectionLimit
    {
        public bool TryAcquire(EndPoint? remote)
        {
            if (limit.Add(1) <= limit.Capacity)
            {
                return true;
            }

            Reject();
            limit.Refuse(user: null, Caller.NameOf((remote as IPEndPoint)?.Address));
            return false;
        }

        /// <summary>Counts a connection without a check.</summary>
        public void Acquire() => limit.Add(1);

        /// <summary>Releases a connection that will not be served.</summary>
        public void Reject()
        {
            Release();
            rejected.Add(1);
        }

        public void Release() => limit.Add(-1);
    }

    private sealed class LimitedListener(IConnectionListener listener, Func<ConnectionContext, bool> admit, Action? onClosed = null)
        : IConnectionListener
    {
        public EndPoint EndPoint => listener.EndPoint;

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            while (await listener.AcceptAsync(cancellationToken) is { } connection)
            {
                if (admit(connection))
                {
                    return connection;
                }

                connection.Abort();
                await connection.DisposeAsync();
            }

            onClosed?.Invoke();
            return null;
        }

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default) => listener.UnbindAsync(cancellationToken);

        public ValueTask DisposeAsync() => listener.DisposeAsync();
    }
}
