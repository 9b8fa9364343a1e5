// SPDX-License-Identifier: Apache-2.0

using Microsoft.Extensions.Logging;
using Raft.Consensus;

namespace Raft.Transport;

/// <summary>Transport log messages. The event IDs are stable.</summary>
internal static partial class TransportLog
{
    [LoggerMessage(3001, LogLevel.Information, "Connected to peer {Peer} at {Url} ({Purpose})")]
    public static partial void Connected(ILogger logger, MemberId peer, string purpose, string url);

    [LoggerMessage(3002, LogLevel.Warning, "Connection to peer {Peer} ({Purpose}) failed; retrying: {Error}")]
    public static partial void NotConnected(ILogger logger, MemberId peer, string purpose, string error);

    [LoggerMessage(3003, LogLevel.Warning, "Rejected peer {Peer}: {Reason}")]
    public static partial void RejectedPeer(ILogger logger, MemberId peer, string reason);

    [LoggerMessage(3004, LogLevel.Information, "Sent a snapshot of {Bytes} bytes to peer {Peer} in {Seconds} s")]
    public static partial void SnapshotSent(ILogger logger, MemberId peer, long bytes, double seconds);

    [LoggerMessage(3005, LogLevel.Warning, "Failed to send a snapshot to peer {Peer}: {Error}")]
    public static partial void SnapshotNotSent(ILogger logger, MemberId peer, string error);

    [LoggerMessage(3006, LogLevel.Information, "Received a snapshot of {Bytes} bytes from peer {Peer}")]
    public static partial void SnapshotReceived(ILogger logger, MemberId peer, long bytes);

    [LoggerMessage(3007, LogLevel.Warning, "Deleted an incomplete snapshot from peer {Peer} after receiving {Bytes} bytes")]
    public static partial void SnapshotIncomplete(ILogger logger, MemberId peer, long bytes);

    [LoggerMessage(3008, LogLevel.Warning, "Rejected a connection from {Address}: {Reason}")]
    public static partial void RejectedConnection(ILogger logger, string address, string reason);

    [LoggerMessage(3009, LogLevel.Warning, "The lookup of the name in {Url} took {Seconds:0.0} s; check the name servers of this machine")]
    public static partial void SlowLookup(ILogger logger, string url, double seconds);

    [LoggerMessage(
        3010, LogLevel.Warning,
        "Cannot connect to peer {Peer} with the current certificates; keeping the open connections, so do not revoke theirs: {Error}")]
    public static partial void NotRenewed(ILogger logger, MemberId peer, string error);

    [LoggerMessage(3011, LogLevel.Information, "Replaced the connections to peer {Peer}, because a certificate has changed")]
    public static partial void Renewed(ILogger logger, MemberId peer);
}
