// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node;
using Raft.Node.Ports;
using Raft.Protocol;
using Raft.Serving;
using Raft.Storage;
using Raft.Transport;

namespace Raft.Server.Lifecycle.Starting;

/// <summary>
/// Lets the term jump together with the revision. Two restores of one file have the same cluster ID, and clients such as Patroni refuse a
/// member whose term is below one that they have seen under that ID.
/// </summary>
/// <remarks>The members need not agree, because each adopts the highest term that it hears of.</remarks>
internal static class RestoredTerm
{
    /// <summary>Returns the log from which the member starts. It changes only at the first start after a restore that jumps.</summary>
    public static async Task<RecoveredLog> RaiseAsync(
        RecoveredLog log, IStateStore state, MemberIdentity identity, PeerOptions peers, TimeProvider time)
    {
        if (log.Base != EntryId.Zero || !IsJumpPending(state))
            return log;

        // A higher term would depose the leader.
        if (await BootstrapCheck.IsLateAsync(identity, peers))
            return log;

        var term = new Term(RevisionJump.TermAt(time.GetUtcNow()));
        return term > log.HardState.Term ? log with { HardState = new(term, MemberId.None, default) } : log;
    }

    private static bool IsJumpPending(IStateStore state)
    {
        using var store = new ConcurrentStore(state);
        return PendingJump.IsPending(store);
    }
}
