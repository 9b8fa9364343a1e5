// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.KeyValue;
using Raft.KeyValue.Ports;
using Raft.Node.Applying;
using Raft.Node.Membership;
using Raft.Node.Ports;
using Raft.Protocol.Etcd;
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
    public static void MarkImported(IOrderedStore state)
    {
        var store = new KeyValueStore(state);
        var transaction = store.Begin();
        new AppliedRecord(Origin, Configuration.Empty).Write(transaction);
        store.Commit(transaction);
    }

    /// <summary>
    /// Writes the initial state into an empty store. Idempotent. Each initial member must receive the same list of members.
    /// </summary>
    public static async Task WriteAsync(IStateStore state, IReadOnlyList<Member> members)
    {
        using var store = new ConcurrentStore(state);
        if (AppliedRecord.Read(store) == AppliedRecord.None)
            await WriteAsync(state, store, store.Begin(), members).ConfigureAwait(false);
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
        IStateStore state, IReadOnlyList<Member> members, long? revisionBump, string rootUser = "", bool keepsStandby = false)
    {
        using var store = new ConcurrentStore(state);
        if (AppliedRecord.Read(store) == AppliedRecord.None)
            throw new InvalidDataException("it does not contain the state of a member");

        var transaction = store.Begin();
        transaction.ResetForRestore(revisionBump ?? 0, keepsStandby);
        if (revisionBump is null)
            PendingJump.Mark(transaction);
        transaction.GrantRootForRestore(rootUser);
        await WriteAsync(state, store, transaction, members).ConfigureAwait(false);
        return store.Revision;
    }

    private static async Task WriteAsync(
        IStateStore state, ConcurrentStore store, StoreTransaction transaction, IReadOnlyList<Member> members)
    {
        var directory = new MemberDirectory();
        directory.Set(members);
        directory.Write(transaction);
        var configuration = new Configuration([.. members.Select(member => new MemberId(member.ID))], []);
        new AppliedRecord(Origin, configuration).Write(transaction);
        store.Commit(transaction);
        await state.FlushAsync().ConfigureAwait(false);
    }
}
