// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus.State;

namespace Raft.Consensus.Rules;

/// <summary>Determines which committed entries the state machine may apply, and when configuration changes take effect.</summary>
internal static class Apply
{
    public static bool HasCommitted(RaftState raft) =>
        raft.LastApplying < raft.Rules.ApplyLimit(raft.CommitIndex, raft.Writes.DurableIndex)
        && (!Membership.IsChangeNext(raft) || Membership.CanTakeEffect(raft, raft.Log[raft.LastApplying.Next]));

    /// <summary>Returns the next committed entries, in order. Their number and total size are limited by the consensus options.</summary>
    public static LogEntry[] TakeCommitted(RaftState raft)
    {
        if (!HasCommitted(raft))
            return [];
        var first = raft.LastApplying.Next;
        var last = LogIndex.Min(
            raft.Rules.ApplyLimit(raft.CommitIndex, raft.Writes.DurableIndex),
            new LogIndex(raft.LastApplying.Value + (ulong)raft.Options.CommittedEntriesMax));
        var entries = raft.Log.Slice(first, raft.Log.LimitBytes(first, last, raft.Options.CommittedBytesMax));
        for (var i = 0; i < entries.Length; i++)
        {
            if (entries[i].Kind == EntryKind.ConfigurationChange)
            {
                if (!Membership.CanTakeEffect(raft, entries[i]))
                {
                    entries = entries[..i];
                    break;
                }

                Membership.Apply(raft, entries[i]);
            }

            raft.StartApplying(entries[i].Id.Index);
        }

        LeadershipTransfer.CampaignIfRequested(raft);
        return entries;
    }
}
