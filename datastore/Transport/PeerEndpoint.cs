// SPDX-License-Identifier: Apache-2.0

namespace Raft.Transport;

/// <summary>Exposes the local member to its peers. Peer connections are rejected while no member is running.</summary>
public sealed class PeerEndpoint : IDisposable
{
    private readonly CancellationTokenSource _closed = new();
    private volatile ServedMember? _member;

    public void Serve(PeerOptions options, IPeerInbox inbox, PeerTransport transport) => _member = new(options, inbox, transport);

    /// <summary>
    /// Stops accepting peer connections after this member has been removed from the cluster, because its member list is stale. The port
    /// stays open for other services.
    /// </summary>
    public void Withdraw() => _member = null;

    /// <summary>Stops accepting peer connections and closes the existing ones, which would otherwise delay server shutdown.</summary>
    public void Close()
    {
        _member = null;
        _closed.Cancel();
    }

    public void Dispose() => _closed.Dispose();

    /// <summary>Maximum duration of the handshake. The timeout prevents clients from holding idle connections open.</summary>
    internal TimeSpan HandshakeTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Canceled by <see cref="Close"/>.</summary>
    internal CancellationToken Closed => _closed.Token;

    /// <summary>The running member, or null.</summary>
    internal ServedMember? Member => _member;

    internal sealed record ServedMember(PeerOptions Options, IPeerInbox Inbox, PeerTransport Transport);
}
