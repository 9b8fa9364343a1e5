// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Protocol.V1;

namespace Raft.Transport;

/// <summary>
/// Keeps the members of two histories apart. Each restore of one file gives its members the same IDs, so a member of an earlier restore
/// takes the restored ones for members that have lost their data. Thread-safe.
/// </summary>
/// <param name="getOwn">Returns the history of this member's data.</param>
/// <param name="quorum">The size of a quorum of the initial members.</param>
public sealed class PeerHistories(Func<PeerHistory> getOwn, int quorum)
{
    /// <summary>The peers that have told this member to stop while it had no identity.</summary>
    private readonly HashSet<MemberId> _rejecting = [];

    public PeerHistory Own => getOwn();

    /// <summary>Returns why the caller belongs to another history, or null. Both members log the text.</summary>
    /// <param name="directoryId">The ID of this member's data directory.</param>
    internal string? FindConflict(PeerFrame hello, ulong directoryId)
    {
        var (own, other) = (Own, hello.History ?? new());
        var (caller, self) = (new MemberId(hello.From), new MemberId(hello.To));
        if (own.Id != 0 && other.Id != 0 && own.Id != other.Id)
            return other.BeganUnixMs < own.BeganUnixMs ? Describe(earlier: caller, later: self) : Describe(earlier: self, later: caller);

        var knowsEarlierData = hello.ExpectedDirectoryId != 0 && hello.ExpectedDirectoryId != directoryId;
        return knowsEarlierData && (own.AwaitsId || other.AwaitsId) ? Describe(earlier: caller, later: self) : null;

        static string Describe(MemberId earlier, MemberId later) =>
            $"members {earlier} and {later} belong to different histories, because {later} was restored again. Restore {earlier} from the "
            + "same file, or replace the member whose data you do not want";
    }

    /// <summary>Whether this member must stop, now that a peer says that it was removed or has lost its data.</summary>
    /// <remarks>A peer that is not believed still rejects this member, so safety does not depend on the answer.</remarks>
    internal bool Believes(MemberId peer, PeerHistory? history)
    {
        var (own, other) = (Own, history ?? new());
        if (other.AwaitsId)
            return false;
        if (!own.AwaitsId)
            return own.Id == other.Id || own.Id == 0 || other.Id == 0;

        // The peer may be left over from an earlier restore. But if a quorum has a history, that cluster is running.
        lock (_rejecting)
        {
            _rejecting.Add(peer);
            return _rejecting.Count >= quorum;
        }
    }
}
