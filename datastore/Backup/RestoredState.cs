// SPDX-License-Identifier: Apache-2.0

using Raft.Backup.Bolt;
using Raft.KeyValue;
using Raft.KeyValue.Auth;
using Raft.KeyValue.Requests;
using Raft.Node;
using Raft.Node.Ports;
using Raft.Protocol;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Storage;
using Raft.Storage.Ordered;

namespace Raft.Backup;

/// <summary>
/// A store that has been restored from a snapshot and does not belong to a cluster yet. Methods throw <see cref="SnapshotException"/> if
/// the backup cannot be restored. Errors of the source stream pass through unchanged. The caller deletes the directory. Not thread-safe.
/// </summary>
public sealed class RestoredState : IDisposable
{
    /// <summary>Maximum revision bump. The limit prevents later revisions from overflowing.</summary>
    public const long RevisionBumpMax = 1L << 60;

    /// <summary>Limits RocksDB to about 60 MiB, so that a restore fits into a small pod. Each open file holds its dictionary.</summary>
    private static readonly StoreOptions Options = new() { BlockCacheBytes = 16 << 20, WriteBufferBytes = 8 << 20, OpenFilesMax = 100 };

    private readonly RocksStore _store;
    private readonly OfflineStateMachine _machine;
    private readonly string _staging;
    private TargetedReplay? _replay;
    private TimedReplay? _timedReplay;

    private RestoredState(RocksStore store, string staging) =>
        (_store, _machine, _staging) = (store, new OfflineStateMachine(store), staging);

    public StatePosition Position => Read(static view => view.GetPosition());

    /// <inheritdoc cref="TargetedReplay.NotedRevisions"/>
    public IReadOnlyDictionary<ulong, long> NotedRevisions => _replay?.NotedRevisions ?? [];

    /// <summary>Restores the output of Archive/Snapshot into an empty directory. Reads the stream once, to its end.</summary>
    public static Task<RestoredState> FromArchiveAsync(string directory, Stream archive, CancellationToken cancellationToken) =>
        OpenAsync(directory, async store =>
        {
            using var received = store.Begin();
            await SnapshotReader.UnpackAsync(archive, received, skipHashCheck: false, cancellationToken).ConfigureAwait(false);
            store.Install(received);
        });

    /// <summary>Imports an etcd snapshot. The format requires random access, so the directory temporarily holds a copy of it.</summary>
    public static Task<RestoredState> FromEtcdSnapshotAsync(string directory, Stream snapshot, CancellationToken cancellationToken) =>
        OpenAsync(directory, async store =>
        {
            using var file = File.Create(Path.Combine(directory, DataDirectory.StagingName, "etcd.db"), 1, FileOptions.DeleteOnClose);
            await SnapshotReader.CopyAsync(snapshot, file, cancellationToken).ConfigureAwait(false);
            file.Position = 0;
            try
            {
                EtcdSnapshotImport.Run(file, store, cancellationToken);
            }
            catch (InvalidDataException error)
            {
                throw new SnapshotException($"Cannot import the etcd snapshot: {error.Message}", error);
            }
        });

    /// <summary>Copies the store of a running member into a directory on the same volume.</summary>
    public static Task<RestoredState> FromStoreAsync(string directory, RocksStore source)
    {
        source.CopyTo(CreateDirectory(directory, DataDirectory.StoreName));
        return OpenAsync(directory, static _ => Task.CompletedTask);
    }

    /// <summary>Builds a store in an empty directory from the files of a RocksDB database, and verifies all their blocks.</summary>
    /// <exception cref="InvalidDataException">A file is damaged or missing.</exception>
    internal static Task<RestoredState> FromFilesAsync(string directory, Func<IReceivedSnapshot, Task> writeAsync) =>
        OpenAsync(directory, async store =>
        {
            using var received = store.Begin();
            await writeAsync(received).ConfigureAwait(false);
            await received.CompleteAsync(CancellationToken.None).ConfigureAwait(false);
            store.Install(received);
        });

    /// <summary>Applies consecutive entries up to the target. Ignores entries that have already been applied.</summary>
    /// <returns>Whether the target has been reached, so that no further entries are needed.</returns>
    public bool Replay(IEnumerable<RaftEntry> entries, ReplayTarget target) => Replay(entries, target, onChange: null);

    /// <inheritdoc cref="Replay(IEnumerable{RaftEntry}, ReplayTarget)"/>
    /// <param name="onChange">Receives each change to a key, with the command that makes it.</param>
    public bool Replay(IEnumerable<RaftEntry> entries, ReplayTarget target, Action<Command, StoreEvent>? onChange) => ConvertErrors(() =>
    {
        if (target.HasTimeUnixMs)
        {
            foreach (var entry in entries)
                GetTimedReplay(target).Add(entry);
            return false;
        }

        var replay = GetReplay(target);
        foreach (var entry in entries)
            replay.Apply(entry, onChange);
        return replay.IsReached;
    });

    /// <summary>Completes the replay, and checks that it has reached the target. Call this once, after the last entry.</summary>
    public void EnsureReached(ReplayTarget target) => ConvertErrors(() =>
    {
        if (target.HasTimeUnixMs)
        {
            using var replay = GetTimedReplay(target);
            replay.Complete();
        }
        else
        {
            GetReplay(target).EnsureReached();
        }

        return true;
    });

    /// <summary>Makes the imported snapshot of a source the data of its standby.</summary>
    public void BeginFollowing(StandbyState state) => _machine.Change(transaction => transaction.BeginFollowing(state));

    /// <inheritdoc cref="StoreTransaction.ReplaceAccessForRestore"/>
    public void ReplaceAccess(AccessRecords access) => ConvertErrors(() =>
    {
        _machine.Change(transaction => transaction.ReplaceAccessForRestore(access));
        return true;
    });

    /// <summary>Applies what the source has changed since its snapshot.</summary>
    /// <returns>The reason why the changes were not applied, or null.</returns>
    public StoreError? Follow(SourceChanges changes, WriteLimits limits) => ConvertErrors(() =>
    {
        var command = new Command { Standby = new() { Changes = changes }, Identity = new() { User = AuthState.Root } };
        var error = RequestShape.TouchesFewKeys(command) ? null : Read(view => view.CheckFootprint(command, limits));
        if (error is null)
            _machine.Change(transaction => error = transaction.Apply(command).Error);
        return error;
    });

    /// <summary>Opens a view of the current state. Dispose of it before this object.</summary>
    public StoreView OpenView() => _machine.OpenView();

    public StateHashes ComputeHashes(CancellationToken cancellationToken) =>
        Read(view => view.HashState(_ => cancellationToken.ThrowIfCancellationRequested()));

    /// <summary>Compares the current state with the hashes that members have reported.</summary>
    public void Verify(IEnumerable<StateHashes> expected, CancellationToken cancellationToken)
    {
        // Members usually report the same range of revisions, so the store is read only once.
        foreach (var range in expected.GroupBy(static hashes => (hashes.CompactRevision, hashes.Revision)))
        {
            var (first, last) = range.Key;
            var actual = range.Any(static hashes => !hashes.StateHash.IsEmpty)
                ? ComputeHashes(cancellationToken)
                : Read(view => view.CompactedRevision <= first && first <= last && last <= view.Revision
                    ? view.HashBetween(first, last, _ => cancellationToken.ThrowIfCancellationRequested())
                    : throw new SnapshotException(
                        $"The restored state has the revisions {view.CompactedRevision} to {view.Revision}, expected {first} to {last}."));
            if (range.FirstOrDefault(hashes => !Matches(actual, hashes)) is { } other)
                throw new SnapshotException($"The restored state has {Describe(actual)}, but a member reported {Describe(other)}.");
        }
    }

    /// <summary>Turns the store into the durable initial state of a new cluster, and closes it.</summary>
    /// <param name="revisionBump">The amount to add to the revision, or null for a <see cref="RevisionJump"/>.</param>
    public async Task FormClusterAsync(
        IReadOnlyList<Member> members, NextHistory history, long? revisionBump, string rootUser = "", bool keepsStandby = false)
    {
        try
        {
            await InitialState.RestoreAsync(_store, members, history, Resolve(revisionBump), rootUser, keepsStandby).ConfigureAwait(false);
        }
        catch (Exception error) when (RestoreErrors.FromStateMachine(error) is { } converted)
        {
            throw converted;
        }

        Dispose();
    }

    /// <summary>Writes the store as a snapshot from which the members of a new cluster can be restored, and closes it.</summary>
    /// <param name="parent">The cluster ID and the location of the backup, if it has them.</param>
    /// <returns>The revision of the snapshot.</returns>
    public async Task<long> ExportAsync(
        Stream destination, HistoryAncestor? parent, long? revisionBump, CancellationToken cancellationToken)
    {
        // The file keeps the voters, so that its restore can notice if the settings omit them.
        var voters = Read(InitialState.ReadVoters);
        var history = new NextHistory(ClusterId: 0) { Parent = parent };
        var revision = await InitialState.RestoreAsync(_store, voters, history, Resolve(revisionBump)).ConfigureAwait(false);
        using (var snapshot = _store.TakeSnapshot())
        {
            await SnapshotWriter.WriteAsync(snapshot, (chunk, _) => destination.WriteAsync(chunk, cancellationToken).AsTask())
                .ConfigureAwait(false);
        }

        Dispose();
        return revision;
    }

    /// <summary>Raises the revision, and writes the store as a snapshot in etcd's format.</summary>
    /// <returns>The revision of the snapshot.</returns>
    public async Task<long> ExportForEtcdAsync(Stream destination, long? revisionBump, CancellationToken cancellationToken)
    {
        var bump = Resolve(revisionBump);
        _machine.Change(transaction => transaction.ResetForRestore(bump));
        using (var view = _machine.OpenView())
        {
            foreach (var chunk in EtcdSnapshotExport.ReadChunks(view, cancellationToken.ThrowIfCancellationRequested))
                await destination.WriteAsync(chunk.Blob.Memory, cancellationToken).ConfigureAwait(false);
        }

        return _machine.Revision;
    }

    public void Dispose()
    {
        _timedReplay?.Dispose();
        _machine.Dispose();
        _store.Dispose();
    }

    private static async Task<RestoredState> OpenAsync(string directory, Func<RocksStore, Task> fillAsync)
    {
        RocksStore? store = null;
        try
        {
            var staging = CreateDirectory(directory, DataDirectory.StagingName);
            store = RocksStore.Open(CreateDirectory(directory, DataDirectory.StoreName), staging, Options);
            await fillAsync(store).ConfigureAwait(false);
            return ConvertErrors(() => new RestoredState(store, staging));
        }
        catch (Exception error)
        {
            store?.Dispose();
            if (RestoreErrors.FromStorage(error) is { } converted)
                throw converted;
            throw;
        }
    }

    private static string CreateDirectory(string parent, string name) => Directory.CreateDirectory(Path.Combine(parent, name)).FullName;

    private static bool Matches(StateHashes actual, StateHashes expected) =>
        actual.Revision == expected.Revision && actual.HashKv == expected.HashKv && actual.Keys == expected.Keys
        && (expected.StateHash.IsEmpty || actual.StateHash == expected.StateHash);

    private static string Describe(StateHashes hashes) =>
        $"{hashes.Keys} keys with the hash {hashes.HashKv} at revision {hashes.Revision}"
        + (hashes.StateHash.IsEmpty ? "" : $" (state hash {Convert.ToHexStringLower([.. hashes.StateHash.Take(8)])})");

    private static T ConvertErrors<T>(Func<T> operation)
    {
        try
        {
            return operation();
        }
        catch (Exception error) when (RestoreErrors.FromStateMachine(error) is { } converted)
        {
            throw converted;
        }
    }

    private T Read<T>(Func<StoreView, T> read) => ConvertErrors(() =>
    {
        using var view = _machine.OpenView();
        return read(view);
    });

    private long Resolve(long? revisionBump) => revisionBump ?? RevisionJump.BumpOf(Position, DateTimeOffset.UtcNow);

    private TimedReplay GetTimedReplay(ReplayTarget target) => _timedReplay ??= new(_machine, target.Clone(), _staging);

    private TargetedReplay GetReplay(ReplayTarget target) =>
        _replay is { } replay && replay.Target.Equals(target) ? replay : _replay = new TargetedReplay(_machine, target.Clone());
}
