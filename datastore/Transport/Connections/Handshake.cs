// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Protocol.V1;
using Reason = Raft.Protocol.V1.Rejection.Types.Reason;

namespace Raft.Transport.Connections;

/// <summary>
/// Validates the handshake, which consists of the first frame in each direction. Both members identify themselves and verify each other's
/// identity, because an address can be reused by another member or cluster.
/// </summary>
internal static class Handshake
{
    /// <summary>
    /// Maximum size of the first frame, in bytes. The limit bounds the memory allocated for a peer that has not identified itself yet.
    /// </summary>
    public const int FrameBytesMax = 4 * 1024;

    /// <summary>Checks the reply from a member that has accepted a connection.</summary>
    /// <exception cref="InvalidDataException">The reply is not from the expected member, or that member has lost its data.</exception>
    /// <exception cref="PeerRejectedException">The member has rejected the connection.</exception>
    public static void CheckReply(PeerReply? reply, MemberId expected, PeerOptions options)
    {
        if (reply is { ClusterId: not 0 } && reply.ClusterId != options.ClusterId)
        {
            throw new InvalidDataException($"the peer belongs to cluster {reply.ClusterId:x}, not to {options.ClusterId:x}");
        }

        if (reply is { MemberId: not 0 } && reply.MemberId != expected.Value)
        {
            throw new InvalidDataException($"the peer is member {new MemberId(reply.MemberId)}, not {expected}");
        }

        PeerVersions.Check(reply, options); // first, because the rejections of an incompatible peer have other meanings
        ThrowIfRejected(reply, expected, options);
        if (reply is null or { ClusterId: 0 } or { MemberId: 0 })
        {
            throw new InvalidDataException(
                reply is null ? "the peer closed the connection during the handshake" : "the peer did not identify itself");
        }

        if (!options.Directories.TryAccept(expected, reply.DirectoryId))
        {
            throw new InvalidDataException(DescribeDataLoss(expected));
        }

        options.Directories.Learn(reply.Directories.Where(known => known.Key != options.Self.Value));
    }

    /// <summary>Throws an exception if the reply is a rejection.</summary>
    /// <exception cref="PeerRejectedException">
    /// The reply is a rejection. Because <see cref="Reason.Removed"/> and <see cref="Reason.DataLost"/> stop this member, these reasons are
    /// preserved only if the reply carries the expected cluster ID and member ID, and does not come from another history.
    /// </exception>
    public static void ThrowIfRejected(PeerReply? reply, MemberId expected, PeerOptions options)
    {
        if (reply?.Rejection is not { } rejection)
        {
            return;
        }

        if (rejection.Reason is not (Reason.Removed or Reason.DataLost))
        {
            throw new PeerRejectedException(rejection.Reason, rejection.Message);
        }

        if (reply.ClusterId != options.ClusterId || reply.MemberId != expected.Value)
        {
            throw new PeerRejectedException(Reason.Unspecified, rejection.Message);
        }

        throw options.Histories.Believes(expected, reply.History)
            ? new PeerRejectedException(rejection.Reason, rejection.Message)
            : new PeerRejectedException(
                Reason.WrongIdentity, $"the peer may be left over from another restore, and says: {rejection.Message}");
    }

    /// <summary>Checks the caller's first frame.</summary>
    /// <exception cref="PeerRejectedException">
    /// The caller intended to connect to a different member, cluster or history, is incompatible, has been removed, or has lost its data.
    /// </exception>
    /// <exception cref="IOException">The caller's data directory ID cannot be recorded.</exception>
    public static void CheckCaller(PeerFrame hello, PeerOptions options, IPeerInbox inbox)
    {
        if (hello.ClusterId != options.ClusterId)
        {
            throw new PeerRejectedException(
                Reason.WrongIdentity, $"this member belongs to cluster {options.ClusterId:x}, not to {hello.ClusterId:x}");
        }

        if (hello.To != options.Self.Value)
        {
            throw new PeerRejectedException(Reason.WrongIdentity, $"this is member {options.Self}, not {new MemberId(hello.To)}");
        }

        // This comes before the directory is recorded, because the caller's machine may be restored later.
        if (options.Histories.FindConflict(hello, options.DirectoryId) is { } conflict)
        {
            throw new PeerRejectedException(Reason.WrongIdentity, conflict);
        }

        var caller = new MemberId(hello.From);
        CheckNotRemoved(caller, inbox);
        PeerVersions.Check(hello.Versions, options);
        if (!options.Directories.TryAccept(caller, hello.DirectoryId))
        {
            throw new PeerRejectedException(Reason.DataLost, DescribeDataLoss(caller));
        }
    }

    /// <summary>Checks that a member still belongs to the cluster.</summary>
    /// <exception cref="PeerRejectedException">The member has been removed from the cluster.</exception>
    public static void CheckNotRemoved(MemberId member, IPeerInbox inbox)
    {
        if (inbox.IsRemoved(member))
        {
            throw new PeerRejectedException(Reason.Removed, $"member {member} has been removed from the cluster");
        }
    }

    private static string DescribeDataLoss(MemberId member) =>
        $"member {member} has lost its data: it previously used a different data directory. Remove it and add it again";
}
