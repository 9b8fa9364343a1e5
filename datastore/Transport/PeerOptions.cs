// SPDX-License-Identifier: Apache-2.0

using System.Net.Security;
using Raft.Client.Connections;
using Raft.Consensus;

namespace Raft.Transport;

/// <summary>Settings for peer connections.</summary>
public sealed record PeerOptions
{
    /// <summary>This member's cluster ID. Members of other clusters are rejected.</summary>
    public required ulong ClusterId { get; init; }

    public required MemberId Self { get; init; }

    /// <summary>Version of this software, for messages about incompatible peers.</summary>
    public string SoftwareVersion { get; init; } = "";

    /// <summary>Returns the current cluster version. Peers that do not support it are rejected.</summary>
    public Func<uint> GetClusterVersion { get; init; } = static () => Protocol.ClusterVersion.Oldest;

    /// <summary>Returns whether the store is still below the oldest supported cluster version. Peers below it are then rejected.</summary>
    public Func<bool> IsMigrating { get; init; } = static () => false;

    /// <summary>Random ID of this member's data directory.</summary>
    public ulong DirectoryId { get; init; }

    /// <summary>The peers' data directory IDs. By default, they are recorded in memory only.</summary>
    public PeerDirectories Directories { get; init; } = new(new Dictionary<ulong, ulong>(), static _ => { });

    /// <summary>By default, the member's history has no identity.</summary>
    public PeerHistories Histories { get; init; } = new(static () => new(), quorum: 1);

    /// <summary>The peer URLs that a new member uses until it has received the cluster state.</summary>
    public IReadOnlyDictionary<MemberId, IReadOnlyList<string>> InitialPeers { get; init; } =
        new Dictionary<MemberId, IReadOnlyList<string>>();

    /// <summary>
    /// Returns the TLS settings for connections to https URLs. The callback is invoked for each connection, so that renewed certificates
    /// take effect. The transport sets the host name.
    /// </summary>
    public Func<SslClientAuthenticationOptions> ClientTls { get; init; } = static () => new();

    /// <summary>
    /// Returns a number that changes with this member's certificates. If it is set, open connections are replaced after either side has
    /// got a new certificate, so that the old one can be revoked.
    /// </summary>
    public Func<int>? GetCertificateVersion { get; init; }

    public HostLookup Lookup { get; init; } = HostLookup.System;

    /// <summary>Maximum number of queued messages for one member. Further messages are dropped.</summary>
    public int QueuedMessagesMax { get; init; } = 4096;

    /// <summary>Maximum total size of the queued messages for one member, in bytes. Further messages are dropped.</summary>
    public long QueuedBytesMax { get; init; } = 64L * 1024 * 1024;

    /// <summary>Size at which no more messages are added to a frame, in bytes. A frame with a single message can be larger.</summary>
    public int FrameBytesMax { get; init; } = 1024 * 1024;

    /// <summary>Maximum size of a received frame, in bytes. It must exceed the maximum client request size.</summary>
    public int ReceivedFrameBytesMax { get; init; } = 256 * 1024 * 1024;

    /// <summary>
    /// Maximum total size of the unsent responses to one member, in bytes. A response that would exceed the limit is replaced with an
    /// error, unless the queue is empty.
    /// </summary>
    public long UnsentResponseBytesMax { get; init; } = 64L * 1024 * 1024;

    /// <summary>Maximum number of unsent responses to one member, including errors. Beyond this limit, the connection is closed.</summary>
    public int UnsentResponsesMax { get; init; } = 100_000;

    /// <summary>Size of a snapshot chunk in bytes. The sender and the receiver hold a few chunks in memory.</summary>
    public int SnapshotChunkBytes { get; init; } = 256 * 1024;

    /// <summary>Maximum time to establish a connection, after the lookup. The handshake timeout is twice this value.</summary>
    public TimeSpan ConnectTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Delay after the first failed connection attempt. The delay doubles with each subsequent failure, up to <see cref="BackoffMax"/>.
    /// </summary>
    public TimeSpan BackoffMin { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>Maximum delay between connection attempts. An incoming connection from the peer cancels the delay.</summary>
    public TimeSpan BackoffMax { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Interval at which a member sends empty frames on an idle connection.</summary>
    public TimeSpan KeepAliveInterval { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>How long to wait for data from the peer before closing the connection.</summary>
    public TimeSpan KeepAliveTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Timeout for a ReadIndex request to the leader.</summary>
    public TimeSpan CallTimeout { get; init; } = TimeSpan.FromSeconds(7);

    /// <summary>How long a snapshot transfer may stall before the sender cancels it.</summary>
    public TimeSpan SnapshotIdleTimeout { get; init; } = TimeSpan.FromSeconds(30);
}
