// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol;
using Raft.Protocol.V1;

namespace Raft.Transport.Connections;

/// <summary>Refuses a peer that has no cluster version in common with this member.</summary>
internal static class PeerVersions
{
    /// <summary>The range of a peer that sends none.</summary>
    public static VersionRange Unnamed => new() { Min = 1, Max = 2, Software = "0.1.0 or earlier" };

    public static VersionRange Own(PeerOptions options) =>
        new() { Min = options.GetClusterVersion(), Max = ClusterVersion.Latest, Software = options.SoftwareVersion };

    /// <exception cref="PeerRejectedException">The reply comes from an incompatible member.</exception>
    public static void Check(PeerReply? reply, PeerOptions options)
    {
        if (reply is { MemberId: not 0 })
        {
            Check(reply.Versions, options);
        }
    }

    /// <exception cref="PeerRejectedException">The peer is incompatible.</exception>
    public static void Check(VersionRange? peer, PeerOptions options)
    {
        peer ??= Unnamed;
        var own = Own(options);
        var (older, newer) = peer.Max < own.Min ? (peer, own) : (own, peer);
        if (older.Max < newer.Min)
        {
            // Both members log this message, so it names them by version.
            throw new PeerRejectedException(
                Rejection.Types.Reason.UnsupportedVersion,
                $"incompatible versions: {Name(older)} supports at most cluster version {older.Max}, but {Name(newer)} needs at least "
                + $"{newer.Min} in this cluster. Upgrade all members that run {Name(older)}");
        }

        // In a cluster that has reached the oldest version, such a peer is merely new, or behind.
        if (peer.Min < ClusterVersion.Oldest && options.IsMigrating())
        {
            throw new PeerRejectedException(
                Rejection.Types.Reason.UnsupportedVersion,
                $"incompatible versions: {Name(own)} has migrated its data to cluster version {ClusterVersion.Oldest}, but {Name(peer)} "
                + $"runs at {peer.Min}. Stop all members that run {Name(peer)}, and start them with {Name(own)}");
        }
    }

    private static string Name(VersionRange range) => string.Concat(range.Software.Where(static c => !char.IsControl(c)).Take(64));
}
