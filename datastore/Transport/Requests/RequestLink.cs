// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node;
using Raft.Node.Ports;
using Raft.Protocol.V1;

namespace Raft.Transport.Requests;

/// <summary>Sends requests to one peer. Connects on the first request, and reconnects on demand after a connection failure.</summary>
/// <param name="getUrls">Returns the URLs to try for a new connection, in order.</param>
internal sealed class RequestLink(MemberId peer, Func<IReadOnlyList<string>> getUrls, PeerOptions options) : IDisposable
{
    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _stop = new();
    private RequestConnection? _connection;
    private bool _isDisposed;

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
                _connection = new RequestConnection(peer, getUrls(), options, _stop.Token);
            }

            return _connection;
        }
    }
}
