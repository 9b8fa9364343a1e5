// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.KeyValue;
using Raft.KeyValue.Ports;
using Raft.Node.Applying;
using Raft.Node.Membership;
using Raft.Node.Ports;
using Raft.Protocol;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Serving;

namespace Raft.Node;

/// <summary>
/// Bootstraps a cluster. All initial members start with the same state, as if the <see cref="Origin"/> entry had added them. Their logs
/// start after this entry. Members that join later therefore need a snapshot, which contains the membership.
/// </summary>
public static class InitialState
{
    /// <summary>The entry that represents the initial configuration. It is not stored in any log.</summary>
    public static EntryId Origin { get; } = new(new Term(1), new LogIndex(1));

    /// <summary>Gives imported data a log position, so that it can be restored like the state of a member.</summary>
    /// <param name="voters">The voters of the cluster that the data comes from.</param>
    public static void MarkImported(IOrderedStore state, IEnumerable<Member> voters)
    {
        var store = new KeyValueStore(state);
        var transaction = store.Begin();
        WriteMembers(transaction, voters);
        new AppliedRecord(Origin, Configuration.Empty).Write(transaction);
        store.Commit(transaction);
    }

    /// <summary>Returns the voters that a store has recorded.</summary>
    public static List<Member> ReadVoters(StoreView view) => [.. MemberDirectory.Read(view).Where(static member => !member.IsLearner)];

    /// <summary>
    /// Writes the initial state into an empty store. Idempotent. Each initial member must receive the same list of members.
    /// </summary>
    /// <param name="history">The record that names the new cluster's history, if it gets one.</param>
    public static async Task WriteAsync(IStateStore state, IReadOnlyList<Member> members, HistoryRecord? history = null)
    {
        using var store = new ConcurrentStore(state);
        if (AppliedRecord.Read(store) != AppliedRecord.None)
            return;

        var transaction = store.Begin();
        if (history is not null)
            HistoryKeeper.Write(transaction, history);
        await CommitAsync(state, store, transaction, members, ClusterVersion.Oldest).ConfigureAwait(false);
    }

    /// <summary>
    /// Turns the state from a backup into the initial state of a new cluster. The data is kept; the previous members are removed. Each
    /// initial member must use the same backup, members and revision bump.
    /// </summary>
    /// <param name="state">The store that contains the backup data.</param>
    /// <param name="members">The initial members.</param>
    /// <param name="revisionBump">See <see cref="StoreTransaction.ResetForRestore"/>. Null leaves a <see cref="PendingJump"/>.</param>
    /// <param name="keepsStandby">See <see cref="StoreTransaction.ResetForRestore"/>.</param>
    /// <returns>The initial revision of the new cluster.</returns>
    /// <exception cref="InvalidDataException">The store does not contain any member state.</exception>
    public static async Task<long> RestoreAsync(
        IStateStore state, IReadOnlyList<Member> members, NextHistory history, long? revisionBump, string rootUser = "",
        bool keepsStandby = false)
    {
        using var store = new ConcurrentStore(state);
        if (AppliedRecord.Read(store) == AppliedRecord.None)
            throw new InvalidDataException("it does not contain the state of a member");

        var (earlier, fork) = ReadFork(store);
        var transaction = store.Begin();
        transaction.ResetForRestore(revisionBump ?? 0, keepsStandby);
        if (revisionBump is null)
            PendingJump.Mark(transaction);
        transaction.GrantRootForRestore(rootUser);
        HistoryKeeper.Write(transaction, history.CreateRecord(earlier, fork, transaction.Revision));

        // A raise would wait for all members, but a quorum must be able to agree on the identity.
        var version = history.AwaitsId ? ClusterVersion.Histories : ClusterVersion.Oldest;
        await CommitAsync(state, store, transaction, members, version).ConfigureAwait(false);
        return store.Revision;
    }

    /// <summary>Returns the record of the history with which a node on this store begins.</summary>
    public static HistoryRecord ReadHistory(IStateStore state)
    {
        using var view = new KeyValueStore(state).OpenView();
        return HistoryKeeper.Read(view);
    }

    private static (HistoryRecord Record, StatePosition Position) ReadFork(ConcurrentStore store)
    {
        using var view = store.OpenView();
        return (HistoryKeeper.Read(view), view.GetPosition());
    }

    private static async Task CommitAsync(
        IStateStore state, ConcurrentStore store, StoreTransaction transaction, IReadOnlyList<Member> members, uint version)
    {
        WriteMembers(transaction, members);
        var configuration = new Configuration([.. members.Select(member => new MemberId(member.ID))], []);
        new AppliedRecord(Origin, configuration) { ClusterVersion = version }.Write(transaction);
        store.Commit(transaction);
        await state.FlushAsync().ConfigureAwait(false);
    }

    private static void WriteMembers(StoreTransaction transaction, IEnumerable<Member> members)
    {
        var directory = new MemberDirectory();
        directory.Set(members);
        directory.Write(transaction);
    }
}
