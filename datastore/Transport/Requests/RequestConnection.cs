// SPDX-License-Identifier: Apache-2.0

using System.Threading.Channels;
using Raft.Consensus;
using Raft.Node.Ports;
using Raft.Protocol.V1;
using Raft.Transport.Connections;

namespace Raft.Transport.Requests;

/// <summary>
/// A connection that carries requests to a peer and cannot be reopened once closed. Queued requests are batched into frames. Responses can
/// arrive in any order.
/// </summary>
internal sealed class RequestConnection
{
    private const int FrameRequestsMax = 1024;

    private readonly Channel<PeerRequest> _queue = Channel.CreateUnbounded<PeerRequest>(new() { SingleReader = true });

    /// <summary>
    /// The requests awaiting a response, by ID. Also serves as the lock for <see cref="_lastId"/> and <see cref="HasEnded"/>.
    /// </summary>
    private readonly Dictionary<ulong, TaskCompletionSource<PeerResponse>> _pending = [];

    private readonly PeerOptions _options;
    private TaskCompletionSource<bool>? _nextReply;
    private string _url = "";
    private ulong _lastId;
    private ulong _lastSentId;
    private volatile bool _isRetired;
    private volatile string? _certificates;

    public RequestConnection(MemberId peer, IReadOnlyList<PeerRoute> routes, PeerOptions options, CancellationToken stop)
    {
        _options = options;
        _ = Task.Run(() => RunAsync(peer, routes, stop), CancellationToken.None);
    }

    /// <summary>Whether the connection has closed and no longer accepts requests.</summary>
    public bool HasEnded { get; private set; }

    /// <inheritdoc cref="IRenewableLink.Certificates"/>
    public string? Certificates => HasEnded ? null : _certificates;

    /// <summary>Queues a request and sets its ID. Returns null if the connection has closed.</summary>
    public Task<PeerResponse>? TrySend(PeerRequest request)
    {
        // Let the continuation run inline on the thread that reads the response. The continuation only posts an input to the node, which is
        // cheap.
        var response = new TaskCompletionSource<PeerResponse>();
        lock (_pending)
        {
            if (HasEnded)
            {
                return null;
            }

            request.Id = ++_lastId;
            _pending.Add(request.Id, response);
            _queue.Writer.TryWrite(request);
        }

        return response.Task;
    }

    /// <summary>
    /// Returns true once any response arrives, or false if the connection closes. Any response will do, because the ping itself can wait
    /// behind many large requests on a connection that works.
    /// </summary>
    public Task<bool> PingAsync()
    {
        var created = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        var reply = Interlocked.CompareExchange(ref _nextReply, created, null) ?? created;
        lock (_pending)
        {
            if (HasEnded)
            {
                return Task.FromResult(false);
            }

            _queue.Writer.TryWrite(new() { Id = ++_lastId });
        }

        return reply.Task;
    }

    /// <summary>Closes the connection once all its requests have their responses.</summary>
    public void Retire()
    {
        _isRetired = true;
        _ = PingAsync(); // an idle connection needs a reply to notice
    }

    private async Task RunAsync(MemberId peer, IReadOnlyList<PeerRoute> routes, CancellationToken stop)
    {
        Exception? error = null;
        try
        {
            using var connection = await OpenAsync(peer, routes, stop).ConfigureAwait(false);
            _certificates = connection.Dialed!.Certificates;
            using var aborting = stop.UnsafeRegister(static connection => ((PeerConnection)connection!).Abort(), connection);
            await connection.RunAsync(
                stopped => SendAsync(connection, stopped), () => ReceiveAsync(connection, peer)).ConfigureAwait(false);
        }
        catch (Exception caught)
        {
            error = caught;
        }

        FailPending(error);
    }

    /// <summary>Tries the URLs in order and returns the first successful connection. If all attempts fail, throws the last error.</summary>
    private async Task<PeerConnection> OpenAsync(MemberId peer, IReadOnlyList<PeerRoute> routes, CancellationToken stop)
    {
        for (var i = 0; ; i++)
        {
            _url = routes[i].Url;
            try
            {
                return await PeerDialer.OpenAsync(routes[i], peer, _options, stop).ConfigureAwait(false);
            }
            catch (Exception) when (i + 1 < routes.Count && !stop.IsCancellationRequested)
            {
                // No request has been sent yet, so it is safe to try the next URL.
            }
        }
    }

    private async Task SendAsync(PeerConnection connection, CancellationToken cancellation)
    {
        while (await _queue.Reader.WaitToReadAsync(cancellation).ConfigureAwait(false))
        {
            var frame = new PeerFrame();
            for (long bytes = 0; bytes < _options.FrameBytesMax && frame.Requests.Count < FrameRequestsMax
                && _queue.Reader.TryRead(out var request); bytes += request.Forward?.Command.Length ?? 0)
            {
                frame.Requests.Add(request);
            }

            Volatile.Write(ref _lastSentId, frame.Requests[^1].Id);
            await connection.WriteAsync(frame).ConfigureAwait(false);
        }
    }

    private async Task ReceiveAsync(PeerConnection connection, MemberId peer)
    {
        while (await connection.ReadAsync(PeerReply.Parser).ConfigureAwait(false) is { } reply)
        {
            foreach (var response in reply.Responses)
            {
                if (TakePending(response.Id) is not { } pending)
                {
                    continue;
                }

                if (response.ResultCase is PeerResponse.ResultOneofCase.Error or PeerResponse.ResultOneofCase.None)
                {
                    pending.SetException(RequestErrors.FromWire(response.Error ?? new(), _url));
                }
                else
                {
                    pending.SetResult(response);
                }
            }

            Handshake.ThrowIfRejected(reply, peer, _options);
            Interlocked.Exchange(ref _nextReply, null)?.SetResult(true);
            if (_isRetired && TryEndIdle())
            {
                return;
            }
        }
    }

    private bool TryEndIdle()
    {
        lock (_pending)
        {
            HasEnded = _pending.Count == 0;
            return HasEnded;
        }
    }

    private TaskCompletionSource<PeerResponse>? TakePending(ulong id)
    {
        lock (_pending)
        {
            return _pending.Remove(id, out var response) ? response : null;
        }
    }

    /// <summary>Fails all pending requests. Requests that were never sent fail with a definite error, so they are safe to retry.</summary>
    private void FailPending(Exception? error)
    {
        KeyValuePair<ulong, TaskCompletionSource<PeerResponse>>[] remaining;
        lock (_pending)
        {
            HasEnded = true;
            remaining = [.. _pending];
            _pending.Clear();
        }

        Interlocked.Exchange(ref _nextReply, null)?.SetResult(false);
        var message = $"{_url}: {error?.Message ?? "the peer has closed the connection"}";
        foreach (var (id, response) in remaining)
        {
            response.SetException(new ForwardingException(id > Volatile.Read(ref _lastSentId), message, error));
        }
    }
}
