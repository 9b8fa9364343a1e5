// SPDX-License-Identifier: Apache-2.0

using System.Text;
using Raft.Consensus;
using Raft.KeyValue;
using Raft.Node;
using Raft.Node.Ports;
using Raft.Protocol.V1;
using Raft.Storage;
using Raft.Storage.Log;

namespace Raft.Backup;

/// <summary>Describes the data that was salvaged from a member.</summary>
/// <param name="Stored">The position of the store.</param>
/// <param name="Committed">The position after the log entries that are known to be committed.</param>
/// <param name="Reached">The position after all usable log entries.</param>
public sealed record SalvageSummary(StatePosition Stored, StatePosition Committed, StatePosition Reached, StateHashes Hashes);

/// <summary>Rebuilds the latest state that the remains of a member allow, in a copy of its store.</summary>
public static class SalvagedState
{
    /// <summary>Copies and verifies the store.</summary>
    /// <param name="directory">An empty directory for the copy. The caller deletes it.</param>
    /// <exception cref="SnapshotException">The store is damaged, incomplete or too new, or the copy does not fit.</exception>
    public static async Task<RestoredState> CopyStoreAsync(DirectoryRemains remains, string directory, CancellationToken cancellationToken)
    {
        try
        {
            return await RestoredState.FromFilesAsync(directory, received => CopyAsync(remains, received, cancellationToken))
                .ConfigureAwait(false);
        }
        catch (InvalidDataException error)
        {
            throw new SnapshotException(
                $"The store in '{remains.DatabasePath}' is damaged, so keys would be missing. Use another member or a backup. RocksDB "
                + $"reports for its copy: {error.GetBaseException().Message}",
                error);
        }
    }

    /// <summary>Applies the entries that continue the copy of the store.</summary>
    /// <param name="warn">Receives a sentence about each reason for caution.</param>
    /// <exception cref="SnapshotException">The store has no data, or an entry cannot be applied.</exception>
    public static SalvageSummary Replay(
        RestoredState state, DirectoryRemains remains, Action<string> warn, CancellationToken cancellationToken)
    {
        var stored = state.Position;
        if (stored.LogIndex == 0)
        {
            // Even a log from the first entry is not enough, because a restored cluster starts with data that is in no log.
            throw new SnapshotException("The store is empty: the member has lost its data, or never received any. Use another member.");
        }

        var members = Read(state, static view => view.GetConfiguration());
        var log = remains.OpenLog(new(new Term(stored.Term), new LogIndex(stored.LogIndex)));
        var committed = Apply(log.ReadCommitted(IsOwner));

        // A member learns of a commit after the client, so acknowledged writes can be among the remaining entries.
        var reached = Apply(log.Uncommitted);
        if (Read(state, static view => view.Standby) is { Serves: false } standby)
        {
            var (role, other) = standby.IsStandby ? ("standby", "source") : ("frozen source", "standby");
            warn($"This member belongs to a {role}. A restore gives a second writable cluster next to its {other}. Make sure that clients "
                + "can write to only one of them.");
        }

        if (Read(state, static view => view.IsCorrupt))
            warn("The cluster had a CORRUPT alarm, so this member's data may be wrong. Compare its hash with those of the other members.");
        return new(stored, committed, reached, state.ComputeHashes(cancellationToken));

        // The first snapshot of a new member can precede its addition, but it has the members that it has joined.
        bool IsOwner(LogIdentity owner) => remains.Identity is { } identity
            ? owner == new LogIdentity(identity.ClusterId, new(identity.MemberId))
                && (IsMember(owner.Member) || identity.InitialMembers.Any(member => IsMember(new(member.Id))))
            : IsMember(owner.Member);

        bool IsMember(MemberId id) => members.Voters.Contains(id) || members.Learners.Contains(id);

        StatePosition Apply(IEnumerable<LogEntry> entries)
        {
            state.Replay(entries.TakeWhile(_ => !cancellationToken.IsCancellationRequested).Select(EntryMapping.ToWire), new());
            cancellationToken.ThrowIfCancellationRequested();
            return state.Position;
        }
    }

    /// <summary>Copies instead of linking, so that RocksDB cannot change an original.</summary>
    private static async Task CopyAsync(DirectoryRemains remains, IReceivedSnapshot received, CancellationToken cancellationToken)
    {
        var manifest = remains.FindManifest();
        await received.WriteAsync("CURRENT", Encoding.ASCII.GetBytes(manifest + "\n"), cancellationToken).ConfigureAwait(false);
        var buffer = new byte[1 << 20];
        foreach (var path in Directory.GetFiles(remains.DatabasePath, "*.sst").Append(Path.Combine(remains.DatabasePath, manifest)))
        {
            using var file = File.OpenRead(path);
            while (await file.ReadAsync(buffer, cancellationToken).ConfigureAwait(false) is > 0 and var count)
                await received.WriteAsync(Path.GetFileName(path), buffer.AsMemory(0, count), cancellationToken).ConfigureAwait(false);
        }
    }

    private static T Read<T>(RestoredState state, Func<StoreView, T> read)
    {
        using var view = state.OpenView();
        return read(view);
    }
}
