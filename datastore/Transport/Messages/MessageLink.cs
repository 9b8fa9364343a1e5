// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using Microsoft.Extensions.Logging;
using Raft.Client.Connections;
using Raft.Consensus;
using Raft.Metrics;
using Raft.Protocol.V1;
using Raft.Transport.Connections;

namespace Raft.Transport.Messages;

/// <summary>
/// Sends Raft messages to one member. The link keeps a connection open, reconnects with backoff, and batches queued messages into frames.
/// </summary>
/// <remarks>
/// There are two links per peer: one for large append requests, and one for all other messages, so that heartbeats and votes are not queued
/// behind entries.
/// </remarks>
internal sealed class MessageLink : IRenewableLink, IAsyncDisposable
{
    private const int FrameMessagesMax = 256;

    private readonly MemberId _peer;
    private readonly string _purpose;
    private readonly PeerOptions _options;
    private readonly IPeerInbox _inbox;
    private readonly ILogger _logger;
    private readonly MessageQueue _queue;
    private readonly ReconnectBackoff _backoff;
    private readonly Counter _sendFailures;
    private readonly Gauge _connections;
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _loop;
    private volatile OpenConnection? _open;

    /// <summary>An accepted connection that will replace the open one.</summary>
    private OpenConnection? _replacement;

    private string[] _urls;
    private string? _lastError;
    private int _refusedConnections;

    /// <summary>When the oldest unacknowledged heartbeat on the current connection was sent, or 0 if there is none.</summary>
    private long _heartbeatTimestamp;

    /// <param name="purpose">The kind of traffic that the link carries, used in log messages.</param>
    /// <param name="inbox">Receives notifications about the peer's state.</param>
    public MessageLink(MemberId peer, string purpose, IReadOnlyList<string> urls, PeerOptions options, IPeerInbox inbox, ILogger logger)
    {
        (_peer, _purpose, _options, _inbox, _logger) = (peer, purpose, options, inbox, logger);
        _urls = [.. urls];
        _queue = new(options.QueuedMessagesMax, options.QueuedBytesMax);
        _backoff = new(new(options.BackoffMin, options.BackoffMax));
        _sendFailures = TransportMetrics.SendFailures.With(peer);
        _connections = TransportMetrics.ActivePeers.With(options.Self.ToString(), peer.ToString());
        _loop = Task.Run(RunAsync);
    }

    /// <summary>Whether the connection is established.</summary>
    public bool IsConnected => _open is not null;

    public string? Certificates => _open?.Connection.Dialed!.Certificates;

    /// <summary>Returns the routes to try for other connections to the peer, starting with that of the established connection.</summary>
    /// <remarks>
    /// The connection stays open if a peer URL is changed to a wrong one. A leader then keeps its leadership, so its followers must still
    /// be able to forward requests to it. The route has an address, so that a new leader gets requests even while no name server answers.
    /// </remarks>
    public IReadOnlyList<PeerRoute> GetRoutes()
    {
        var configured = Volatile.Read(ref _urls).Select(static url => new PeerRoute(url));
        return _open is { } open ? [open.Route, .. configured.Where(route => route.Url != open.Url)] : [.. configured];
    }

    /// <remarks>Messages that are in flight on the old connection can be lost, which Raft tolerates.</remarks>
    public async Task RenewAsync(CancellationToken cancellation)
    {
        if (_open is not { } old)
        {
            return;
        }

        var connection = await PeerDialer.OpenAsync(old.Route, _peer, _options, cancellation).ConfigureAwait(false);
        Interlocked.Exchange(ref _replacement, new(old.Url, connection))?.Connection.Dispose();
        _open?.Connection.Abort();
    }

    /// <summary>Sets the peer URLs to use for subsequent connection attempts.</summary>
    public void ChangeUrls(IReadOnlyList<string> urls)
    {
        Volatile.Write(ref _urls, [.. urls]);
        _backoff.Skip();
    }

    /// <summary>Reconnects immediately. Called when the peer is known to be available.</summary>
    public void SkipBackoff()
    {
        if (!IsConnected)
        {
            _backoff.Skip();
        }
    }

    /// <summary>Queues a message. If the queue is full, the message is dropped.</summary>
    public void Send(Message message)
    {
        if (message.Kind == MessageKind.HeartbeatRequest)
        {
            Interlocked.CompareExchange(ref _heartbeatTimestamp, Stopwatch.GetTimestamp(), 0);
        }

        if (!_queue.TryAdd(message))
        {
            _sendFailures.Add(1);
            _inbox.Unreachable(_peer);
        }
    }

    /// <summary>Returns and clears the timestamp of the oldest unacknowledged heartbeat. Returns null if there is none.</summary>
    public long? TakeHeartbeatTimestamp() => Interlocked.Exchange(ref _heartbeatTimestamp, 0) is not 0 and var sent ? sent : null;

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _loop.ConfigureAwait(false);
        _replacement?.Connection.Dispose();
        _stop.Dispose();
        _backoff.Dispose();
    }

    private async Task RunAsync()
    {
        for (var attempt = 0; !_stop.IsCancellationRequested; attempt++)
        {
            var urls = Volatile.Read(ref _urls);
            var error = urls.Length == 0
                ? "the member has no peer URL"
                : await ConnectAndSendAsync(urls[attempt % urls.Length]).ConfigureAwait(false);
            if (_stop.IsCancellationRequested)
            {
                return;
            }

            if (Volatile.Read(ref _replacement) is not null)
            {
                continue;
            }

            // Drop the queued messages, which would be stale by the time the link reconnects. Raft resends them if necessary.
            _sendFailures.Add(_queue.Clear());
            _inbox.Unreachable(_peer);
            if (_refusedConnections >= urls.Length && urls.Length > 0)
            {
                _inbox.ConnectionRefused(_peer);
            }

            if (error != _lastError)
            {
                _lastError = error;
                TransportLog.NotConnected(_logger, _peer, _purpose, error);
            }

            try
            {
                await _backoff.DelayAsync(_stop.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException)
            {
                return;
            }
        }
    }

    /// <summary>Connects and sends messages until the connection fails. Returns the error message.</summary>
    private async Task<string> ConnectAndSendAsync(string url)
    {
        try
        {
            var replacement = Interlocked.Exchange(ref _replacement, null);
            url = replacement?.Url ?? url;
            using var connection = replacement?.Connection
                ?? await PeerDialer.OpenAsync(new(url), _peer, _options, _stop.Token).ConfigureAwait(false);
            using var aborting = _stop.Token.UnsafeRegister(static connection => ((PeerConnection)connection!).Abort(), connection);
            SetConnected(new(url, connection));
            var connectedAt = Stopwatch.GetTimestamp();
            try
            {
                await connection.RunAsync(stopped => SendAsync(connection, stopped), () => ReceiveAsync(connection)).ConfigureAwait(false);
                return $"{url}: the peer has closed the connection";
            }
            finally
            {
                SetDisconnected();

                // Reset the backoff only if the connection stayed open for a while, because a peer may accept a connection and then reject
                // it immediately.
                if (Stopwatch.GetElapsedTime(connectedAt) > _options.BackoffMax)
                {
                    _backoff.Reset();
                }
            }
        }
        catch (Exception error)
        {
            // Retry after any error, because this member cannot communicate with the peer without the link.
            if (error is PeerRejectedException { Reason: var reason } && !_stop.IsCancellationRequested)
            {
                NotifyInbox(reason);
            }

            if (error is not UriFormatException)
            {
                _refusedConnections = PeerDialer.IsConnectionRefused(error) ? _refusedConnections + 1 : 0;
            }

            return $"{url}: {error.Message}";
        }
    }

    private async Task SendAsync(PeerConnection connection, CancellationToken cancellation)
    {
        var sentBytes = TransportMetrics.SentBytes.With(_peer);
        while (await _queue.WaitAsync(cancellation).ConfigureAwait(false))
        {
            var frame = new PeerFrame();
            for (long bytes = 0; bytes < _options.FrameBytesMax && frame.Messages.Count < FrameMessagesMax
                && _queue.TryTake(out var message, out var size); bytes += size)
            {
                frame.Messages.Add(MessageMapping.ToWire(message!));
            }

            sentBytes.Add(await connection.WriteAsync(frame).ConfigureAwait(false));
        }
    }

    /// <summary>Waits for the peer to close the connection. The only reply expected on this link is a rejection.</summary>
    private async Task ReceiveAsync(PeerConnection connection)
    {
        while (await connection.ReadAsync(PeerReply.Parser).ConfigureAwait(false) is { } reply)
        {
            Handshake.ThrowIfRejected(reply, _peer, _options);
        }
    }

    private void NotifyInbox(Rejection.Types.Reason reason)
    {
        switch (reason)
        {
            case Rejection.Types.Reason.Removed:
                _inbox.RemovalReported(_peer);
                break;
            case Rejection.Types.Reason.DataLost:
                _inbox.DataLossReported(_peer);
                break;
        }
    }

    private void SetConnected(OpenConnection open)
    {
        Volatile.Write(ref _heartbeatTimestamp, 0); // exclude the time spent disconnected from the round-trip time
        _open = open;
        _lastError = null;
        _connections.Add(1);
        TransportLog.Connected(_logger, _peer, _purpose, open.Url);
        if (open.Connection.Dialed!.LookupTime is var lookup && lookup >= HostLookup.SlowTime)
        {
            TransportLog.SlowLookup(_logger, open.Url, lookup.TotalSeconds);
        }
    }

    private void SetDisconnected()
    {
        _open = null;
        _connections.Add(-1);
    }

    private sealed record OpenConnection(string Url, PeerConnection Connection)
    {
        public PeerRoute Route => new(Url, Connection.Dialed!.Address);
    }
}
