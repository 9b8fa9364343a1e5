// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node;
using Raft.Node.Ports;
using Raft.Protocol.V1;
using Raft.Transport.Connections;

namespace Raft.Transport.Requests;

/// <summary>Sends requests to one peer. Connects on the first request, and reconnects on demand after a connection failure.</summary>
/// <param name="getRoutes">Returns the routes to try for a new connection, in order.</param>
internal sealed class RequestLink(MemberId peer, Func<IReadOnlyList<PeerRoute>> getRoutes, PeerOptions options)
    : IRenewableLink, IDisposable
{
    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _stop = new();
    private RequestConnection? _connection;
    private bool _isDisposed;

    public string? Certificates => Volatile.Read(ref _connection)?.Certificates;

    /// <summary>Sends a request and returns the response.</summary>
    /// <exception cref="ForwardingException">
    /// The connection failed before the response arrived, or the member is not the leader.
    /// </exception>
    /// <exception cref="RequestRejectedException">The peer rejected the request.</exception>
    /// <exception cref="CommandRejectedException">The state machine rejected the command.</exception>
    public Task<PeerResponse> SendAsync(PeerRequest request)
    {
        while (true)
        {
            if (GetConnection() is not { } connection)
            {
                return Task.FromException<PeerResponse>(new ForwardingException(true, $"the connection to member {peer} has been closed"));
            }

            if (connection.TrySend(request) is { } response)
            {
                return response;
            }
        }
    }

    /// <inheritdoc cref="RequestConnection.PingAsync"/>
    public Task<bool> PingAsync() => GetConnection()?.PingAsync() ?? Task.FromResult(false);

    /// <summary>Returns whether the peer responds to a ping that is larger than a jumbo frame.</summary>
    public async Task<bool> PingWithPaddingAsync()
    {
        var response = SendAsync(new() { Padding = Google.Protobuf.UnsafeByteOperations.UnsafeWrap(new byte[16 * 1024]) });
        await ((Task)response).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return response.Exception?.InnerException is not ForwardingException;
    }

    /// <remarks>The old connection still delivers the responses to its requests.</remarks>
    public async Task RenewAsync(CancellationToken cancellation)
    {
        var next = new RequestConnection(peer, getRoutes(), options, _stop.Token);
        if (!await next.PingAsync().WaitAsync(cancellation).ConfigureAwait(false))
        {
            throw new IOException("the peer has not accepted a new connection for requests");
        }

        RequestConnection? old;
        lock (_gate)
        {
            old = _connection;
            _connection = next;
        }

        old?.Retire();
    }

    /// <summary>Closes the connection. In-flight requests fail with an ambiguous error, because the peer may have executed them.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            if (!_isDisposed)
            {
                _isDisposed = true;
                _stop.Cancel();
            }
        }
    }

    private RequestConnection? GetConnection()
    {
        lock (_gate)
        {
            if (_isDisposed)
            {
                return null;
            }

            if (_connection is null or { HasEnded: true })
            {
                _connection = new RequestConnection(peer, getRoutes(), options, _stop.Token);
            }

            return _connection;
        }
    }
}
