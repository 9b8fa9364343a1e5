// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node.Applying;
using Raft.Node.Ports;

namespace Raft.Node;

/// <summary>
/// Reconciles the log and the store after a restart. Three rules determine what a crash can leave behind: the store is flushed before the
/// log is compacted, entries are durable in the log before they are applied, and a snapshot is durable in the store before the log is
/// reset. Exactly one of the following cases matches.
/// </summary>
internal static class Recovery
{
    internal static IReadOnlyList<Case> Cases { get; } =
    [
        new("uninitialized", found => !found.HasState && !found.HasLog, Outcome.Continue,
            "the member is joining the cluster and has not received a snapshot yet"),
        new("log without state", found => !found.HasState && found.HasLog && found.Base == EntryId.Zero, Outcome.Fail,
            "the store was deleted, because it does not even contain the initial state"),
        new("compacted log without state", found => !found.HasState && found.HasLog && found.Base != EntryId.Zero, Outcome.Fail,
            "the store was deleted, and the compacted log cannot restore it"),
        new("state without log", found => found.HasState && !found.HasLog, Outcome.ResetLog,
            "the first start in a new cluster, or a crash after a new member had installed its first snapshot"),
        new("state behind the log", found => found.HasState && found.HasLog && found.Applied.Index < found.Base.Index, Outcome.Fail,
            "the store is an older copy, and the log no longer contains the entries that it needs"),
        new("state of another log", found => found.HasState && found.HasLog && found.Applied.Index == found.Base.Index
            && found.Applied.Term != found.Base.Term, Outcome.Fail,
            "the store and the log contain different committed entries"),
        new("state within the log", found => found.HasState && found.HasLog && found.Applied.Index >= found.Base.Index
            && found.TermAtApplied == found.Applied.Term, Outcome.Continue,
            "a regular restart: the entries after the applied one are applied again as soon as they are known to be committed"),
        new("snapshot that conflicts with the log", found => found.HasState && found.HasLog && found.Applied.Index > found.Base.Index
            && found.TermAtApplied is { } term && term != found.Applied.Term, Outcome.ResetLog,
            "a crash after a snapshot was installed: the log still contains entries that were never committed"),
        new("snapshot beyond the log", found => found.HasState && found.HasLog && found.Applied.Index > found.Last.Index, Outcome.ResetLog,
            "a crash after a snapshot was installed and before the log was reset"),
    ];

    /// <exception cref="DataLossException">The log and the store are inconsistent with each other.</exception>
    internal static Result Combine(RecoveredLog log, AppliedRecord applied)
    {
        var last = log.Entries.Count > 0 ? log.Entries[^1].Id : log.Base;
        var found = new Found(log.Base, last, applied.Last, GetTerm(log, applied.Last.Index));
        var matching = Match(found);
        return matching.Outcome switch
        {
            Outcome.Continue => new Result(
                new(log.HardState, log.Base, log.Entries, applied.Last.Index, applied.Configuration), MustResetLog: false),
            Outcome.ResetLog => new Result(CreateStateWithoutLog(log.HardState, applied), MustResetLog: true),
            _ => throw new DataLossException(
                $"The log and the store do not match: {matching.Explanation} (log from {found.Base} to {found.Last}, store at "
                + $"{found.Applied})."),
        };
    }

    internal static Case Match(Found found)
    {
        var matching = Cases.Where(candidate => candidate.Matches(found)).ToList();
        Invariant.Holds(matching.Count == 1, $"expected one recovery case for {found}, but {matching.Count} match");
        return matching[0];
    }

    private static RecoveredState CreateStateWithoutLog(HardState hardState, AppliedRecord applied)
    {
        // A vote is valid only in its term. If the snapshot has a later term, adopt that term and clear the vote.
        var current = hardState.Term >= applied.Last.Term ? hardState : new HardState(applied.Last.Term, MemberId.None, default);
        return new(current with { Commit = applied.Last.Index }, applied.Last, [], applied.Last.Index, applied.Configuration);
    }

    private static Term? GetTerm(RecoveredLog log, LogIndex index)
    {
        if (index <= log.Base.Index)
            return index == log.Base.Index ? log.Base.Term : null;
        var offset = index.Value - log.Base.Index.Value - 1;
        return offset < (ulong)log.Entries.Count ? log.Entries[(int)offset].Id.Term : null;
    }

    /// <param name="State">The state from which the consensus core starts.</param>
    /// <param name="MustResetLog">Whether the log must first be reset to start after the store's last applied entry.</param>
    internal sealed record Result(RecoveredState State, bool MustResetLog);

    /// <param name="Base">The entry that immediately precedes the first entry in the log.</param>
    /// <param name="Last">The last entry in the log, or the base if the log is empty.</param>
    /// <param name="Applied">The last entry that was applied to the store.</param>
    /// <param name="TermAtApplied">
    /// The term at the applied index in the log, or null if the log does not contain this index.
    /// </param>
    internal readonly record struct Found(EntryId Base, EntryId Last, EntryId Applied, Term? TermAtApplied)
    {
        internal bool HasState => Applied != EntryId.Zero;

        internal bool HasLog => Last != EntryId.Zero;
    }

    /// <param name="Matches">Whether this case applies to the recovered log and store.</param>
    /// <param name="Outcome">How the member starts.</param>
    /// <param name="Explanation">How this case arises. Included in the error message if startup fails.</param>
    internal sealed record Case(string Name, Func<Found, bool> Matches, Outcome Outcome, string Explanation);

    internal enum Outcome
    {
        /// <summary>Use the log and the store as they are.</summary>
        Continue,

        /// <summary>Keep the store and reset the log.</summary>
        ResetLog,

        /// <summary>Do not start, because the log and the store are inconsistent with each other.</summary>
        Fail,
    }
}
