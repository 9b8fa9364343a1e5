// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics;
using Microsoft.Extensions.Logging;
using Raft.Consensus;
using Raft.Node;
using Raft.Node.Ports;
using Raft.Protocol.V1;
using Raft.Transport.Connections;
using Raft.Transport.Messages;
using Raft.Transport.Requests;
using Raft.Transport.Snapshots;

namespace Raft.Transport;

/// <summary>
/// Connects this member to its peers. For each peer, the transport keeps two connections open for Raft messages, and opens two more on
/// demand for requests: one for writes, and one for reads and lease renewals, which must not wait behind large writes. Each snapshot
/// uses a dedicated connection. Thread-safe.
/// </summary>
/// <example>
/// <c>tests/Unit/Datastore/Transport/ExampleTests.cs</c> compiles and runs this example.
/// <code>
/// await using var transport = new PeerTransport(options, inbox, logger);
/// transport.Update(peerUrls); // connects in the background
///
/// transport.Send([heartbeat]); // does not block; the message may be lost
/// var readIndex = await transport.ReadIndexAsync(leader.Id, term, cancellation);
/// </code>
/// </example>
public sealed class PeerTransport : IPeers, IForwarder, IAsyncDisposable
{
    private readonly PeerOptions _options;
    private readonly IPeerInbox _inbox;
    private readonly ILogger _logger;
    private readonly OutgoingSnapshots _snapshots;
    private readonly CancellationTokenSource _stop = new();
    private readonly Lock _updating = new();
    private readonly ConcurrentDictionary<Task, byte> _backgroundTasks = new();
    private volatile ImmutableDictionary<MemberId, Peer> _peers = ImmutableDictionary<MemberId, Peer>.Empty;
    private int _isDisposed;

    /// <summary>Creates the transport and starts connecting to the initial peers.</summary>
    public PeerTransport(PeerOptions options, IPeerInbox inbox, ILogger<PeerTransport> logger)
    {
        (_options, _inbox, _logger) = (options, inbox, logger);
        _snapshots = new(options, logger);
        ReplacePeers(options.InitialPeers);
    }

    /// <inheritdoc cref="OutgoingSnapshots.Unsent"/>
    public IEnumerable<(MemberId To, long Bytes)> UnsentSnapshots => _snapshots.Unsent;

    /// <remarks>
    /// If the list is empty, the initial peers from the options are used. A new member has no member list until it receives a snapshot, but
    /// must be able to respond to the leader before then.
    /// </remarks>
    public void Update(IReadOnlyDictionary<MemberId, IReadOnlyList<string>> peerUrls) =>
        ReplacePeers(peerUrls.Count > 0 ? peerUrls : _options.InitialPeers);

    public void Send(IReadOnlyList<Message> messages)
    {
        var peers = _peers;
        foreach (var message in messages)
        {
            if (!peers.TryGetValue(message.To, out var peer))
            {
                continue;
            }

            (message.Kind == MessageKind.AppendRequest ? peer.Appends : peer.Messages).Send(message);
        }
    }

    public void SendSnapshot(Message message, IStateSnapshot snapshot, Action<bool> completed)
    {
        var routes = _peers.TryGetValue(message.To, out var peer) ? peer.Messages.GetRoutes() : [];
        TrackBackgroundTask(Task.Run(async () =>
        {
            var isStored = false;
            try
            {
                isStored = await _snapshots.SendAsync(message, snapshot, routes, _stop.Token).ConfigureAwait(false);
            }
            finally
            {
                snapshot.Dispose();
                completed(isStored);
            }
        }));
    }

    /// <exception cref="RequestRejectedException">The leader rejected the request.</exception>
    /// <exception cref="CommandRejectedException">The state machine rejected the command.</exception>
    public async Task<ForwardResponse> ForwardAsync(MemberId leader, ForwardRequest request, CancellationToken cancellation) =>
        (await SendRequestAsync(leader, new() { Forward = request }).WaitAsync(cancellation).ConfigureAwait(false)).Forward;

    public async Task<LogIndex> ReadIndexAsync(MemberId leader, Term term, CancellationToken cancellation)
    {
        try
        {
            var request = new PeerRequest { ReadIndex = new() { Term = term.Value } };
            var response = await SendRequestAsync(leader, request).WaitAsync(_options.CallTimeout, cancellation).ConfigureAwait(false);
            return new(response.ReadIndex.Index);
        }
        catch (Exception error) when (error is not ForwardingException { IsDefiniteError: true } and not OperationCanceledException)
        {
            throw new ForwardingException(true, error.Message, error); // the request is read-only, so it is always safe to retry
        }
    }

    public async Task<bool> PingAsync(MemberId leader, bool isLarge) =>
        _peers.TryGetValue(leader, out var peer) && peer.Urls.Count > 0
        && await Task.WhenAll(isLarge ? peer.Writes.PingWithPaddingAsync() : peer.Writes.PingAsync(), peer.Reads.PingAsync())
            .ConfigureAwait(false) is [true, true];

    /// <summary>Asks a member for the hash of its data.</summary>
    /// <returns>The response, or a null response and an error message.</returns>
    public async Task<(StateHashResponse? Response, string Error)> StateHashAsync(
        MemberId member, StateHashRequest request, TimeSpan timeout, CancellationToken cancellation)
    {
        if (!_peers.TryGetValue(member, out var peer) || peer.Urls.Count == 0)
        {
            return (null, "the member has no known peer URL");
        }

        // Hashing can take minutes. Use a dedicated connection, so that closing it cancels the request.
        using var link = new RequestLink(member, peer.Messages.GetRoutes, _options);
        try
        {
            var response = await link.SendAsync(new() { StateHash = request }).WaitAsync(timeout, cancellation).ConfigureAwait(false);
            return (response.StateHash, "");
        }
        catch (Exception error) when (!cancellation.IsCancellationRequested)
        {
            return (null, error.Message);
        }
    }

    /// <summary>Closes all connections and cancels snapshots that are being sent.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) != 0)
        {
            return;
        }

        await _stop.CancelAsync().ConfigureAwait(false);
        ReplacePeers(ImmutableDictionary<MemberId, IReadOnlyList<string>>.Empty);
        await Task.WhenAll(_backgroundTasks.Keys).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    /// <summary>The peers' data directory IDs, by member ID. Includes only peers that are known to have started.</summary>
    public Dictionary<ulong, ulong> KnownDirectories => _options.Directories.Of(_peers.Keys);

    /// <summary>Whether both Raft message connections to the member are established.</summary>
    internal bool IsConnected(MemberId member) =>
        _peers.TryGetValue(member, out var peer) && peer.Messages.IsConnected && peer.Appends.IsConnected;

    /// <summary>Reconnects immediately to a peer that has just connected to this member.</summary>
    internal void NotifyConnected(MemberId member)
    {
        if (_peers.TryGetValue(member, out var peer))
        {
            peer.Messages.SkipBackoff();
            peer.Appends.SkipBackoff();
            peer.Renewal.NotifyConnected();
        }
    }

    /// <summary>Records the round-trip time when a heartbeat response arrives, measured from the oldest unacknowledged heartbeat.</summary>
    internal void RecordRoundTrip(MemberId member)
    {
        if (_peers.TryGetValue(member, out var peer) && peer.Messages.TakeHeartbeatTimestamp() is { } sent)
        {
            TransportMetrics.RoundTripSeconds.With(member).Record(Stopwatch.GetElapsedTime(sent).TotalSeconds);
        }
    }

    private Task<PeerResponse> SendRequestAsync(MemberId member, PeerRequest request) =>
        _peers.TryGetValue(member, out var peer) && peer.Urls.Count > 0
            ? (IsRead(request) ? peer.Reads : peer.Writes).SendAsync(request)
            : Task.FromException<PeerResponse>(new ForwardingException(true, $"member {member} has no known peer URL"));

    private static bool IsRead(PeerRequest request) =>
        request is { ReadIndex: not null } or { Forward: { LeaseKeepAlive: not null } or { LeaseTimeToLive: not null } };

    private void ReplacePeers(IReadOnlyDictionary<MemberId, IReadOnlyList<string>> peerUrls)
    {
        lock (_updating)
        {
            var peers = _peers.ToBuilder();
            foreach (var (id, peer) in _peers)
            {
                if (!peerUrls.TryGetValue(id, out var urls))
                {
                    peers.Remove(id);
                    TrackBackgroundTask(RemoveAsync(id, peer));
                }
                else if (!urls.SequenceEqual(peer.Urls))
                {
                    peers[id] = peer.WithUrls(urls);
                }
            }

            foreach (var (id, urls) in peerUrls)
            {
                if (id != _options.Self && !peers.ContainsKey(id) && !_stop.IsCancellationRequested)
                {
                    TransportMetrics.AddPeer(id);
                    peers[id] = CreatePeer(id, urls);
                }
            }

            _peers = peers.ToImmutable();
        }
    }

    private Peer CreatePeer(MemberId id, IReadOnlyList<string> urls)
    {
        var messages = new MessageLink(id, "messages", urls, _options, _inbox, _logger);
        var appends = new MessageLink(id, "appends", urls, _options, _inbox, _logger);
        var writes = new RequestLink(id, messages.GetRoutes, _options);
        var reads = new RequestLink(id, messages.GetRoutes, _options);
        var renewal = new ConnectionRenewal(id, messages.GetRoutes, [messages, appends, writes, reads], _options, _logger);
        return new(urls, messages, appends, writes, reads, renewal);
    }

    private async Task RemoveAsync(MemberId id, Peer peer)
    {
        await peer.DisposeAsync().ConfigureAwait(false);
        lock (_updating)
        {
            if (!_peers.ContainsKey(id) && !_stop.IsCancellationRequested)
            {
                TransportMetrics.RemovePeer(_options.Self, id);
            }
        }
    }

    private void TrackBackgroundTask(Task task)
    {
        _backgroundTasks.TryAdd(task, 0);
        task.ContinueWith(
            completed => _backgroundTasks.TryRemove(completed, out _),
            CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
    }

    private sealed record Peer(
        IReadOnlyList<string> Urls, MessageLink Messages, MessageLink Appends, RequestLink Writes, RequestLink Reads,
        ConnectionRenewal Renewal)
        : IAsyncDisposable
    {
        public Peer WithUrls(IReadOnlyList<string> urls)
        {
            Messages.ChangeUrls(urls);
            Appends.ChangeUrls(urls);
            return this with { Urls = urls };
        }

        public async ValueTask DisposeAsync()
        {
            Writes.Dispose();
            Reads.Dispose();
            await Renewal.DisposeAsync().ConfigureAwait(false);
            await Task.WhenAll(Messages.DisposeAsync().AsTask(), Appends.DisposeAsync().AsTask()).ConfigureAwait(false);
        }
    }
}
