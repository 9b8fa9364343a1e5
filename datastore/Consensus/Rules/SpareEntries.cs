// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus.State;

namespace Raft.Consensus.Rules;

/// <summary>
/// Replicates entries that have been compacted from memory, but are still in the caller's spare log on disk. In the Raft paper (§7), a
/// member that needs such an entry gets a snapshot. For a large store, that takes far longer than the few entries that it has missed.
/// </summary>
/// <remarks>The core does no I/O, so it asks the caller to load a part of the spare log, and then sends that part as usual.</remarks>
internal static class SpareEntries
{
    /// <summary>Returns the log in memory that a member's next request comes from, or null if the entries must be loaded.</summary>
    public static RaftLog? FindSource(RaftState raft, Progress member) =>
        member.Next > raft.Log.Base.Index ? raft.Log
        : member.Loaded is { } loaded && member.Next > loaded.Base.Index && member.Next <= loaded.Last.Index ? loaded
        : null;

    public static void Load(RaftState raft, Progress member)
    {
        (member.Loaded, member.IsLoading) = (null, true);
        raft.Output.Loads.Add(new EntryLoad(member.Id, member.Next));
    }

    public static void HandleLoaded(RaftState raft, EntryLoad load, (EntryId Previous, IReadOnlyList<LogEntry> Entries)? loaded)
    {
        if (loaded is null && raft.SpareBase is { } spareBase)
            raft.SpareBase = LogIndex.Max(spareBase, load.From);
        if (raft.LeaderState?.Find(load.Member) is not { IsLoading: true } member)
            return;

        member.IsLoading = false;
        member.Loaded = loaded is var (previous, entries) ? new RaftLog(previous, entries) : null;
    }
}
