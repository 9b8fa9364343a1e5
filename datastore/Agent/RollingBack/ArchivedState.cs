// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Layout;
using Raft.Agent.Restoring;
using Raft.AgentApi;
using Raft.Backup;
using Raft.Client.Reading;
using Raft.Protocol.V1;
using Pair = Raft.Protocol.Etcd.KeyValue;

namespace Raft.Agent.RollingBack;

/// <summary>The cluster's state at the target, restored from a backup and the archived log into a scratch directory.</summary>
/// <param name="log">The entries after the backup, by segment.</param>
internal sealed class ArchivedState(RestoredState state, IAsyncEnumerator<IReadOnlyList<RaftEntry>> log) : IAsyncDisposable
{
    /// <summary>The last segment that was read. The target can be in its middle.</summary>
    private IReadOnlyList<RaftEntry> _segment = [];

    public long Revision => state.Position.Revision;

    /// <summary>The time of the latest command, or null for data that was imported without times.</summary>
    public DateTimeOffset? Time =>
        state.Position.ClockUnixMs is > 0 and var unixMs ? DateTimeOffset.FromUnixTimeMilliseconds(unixMs) : null;

    /// <param name="liveIndex">The log index that the cluster had reached after the request, or null for an earlier history.</param>
    public static async Task<ArchivedState> RestoreAsync(
        RollbackTask task, BackupRepository repository, BackupSafeguards safeguards, ulong? liveIndex, string directory, TimeProvider time,
        CancellationToken cancellationToken)
    {
        var awaited = task.IsArchiving ? liveIndex ?? 0 : 0;
        var archive = await LogArchive.WaitForAsync(repository, task.Cluster, awaited, time, cancellationToken);
        var catalog = await BackupCatalog.ReadAsync(repository, task.Cluster, previous: null, cancellationToken);
        var damage = catalog.Unreadable is [var unreadable, ..] ? unreadable.Failure : null;
        var planner = new ReplayPlanner(repository, safeguards, catalog.Backups, archive)
        {
            Present = liveIndex is { } index ? (index, time.GetUtcNow()) : null,
        };
        foreach (var plan in await planner.PlanAsync(named: null, task.Target, cancellationToken))
        {
            RestoredState state;
            try
            {
                state = await RestoreBackupAsync(repository, safeguards, plan.Backup, directory, cancellationToken);
            }
            catch (Exception error) when (error.ToFailure().IsDamage)
            {
                damage = error.ToFailure();
                continue;
            }

            var last = liveIndex ?? plan.LastIndex;
            var entries = ChainReader.ReadAfter(repository, safeguards, plan.Backup, plan.Chain, last, cancellationToken);
            var restored = new ArchivedState(state, entries.GetAsyncEnumerator(cancellationToken));
            try
            {
                await restored.ReplayToTargetAsync(plan);
                return restored;
            }
            catch
            {
                await restored.DisposeAsync();
                throw;
            }
        }

        throw damage is not null ? new AgentException(damage.Reason, damage.Message) : new AgentException(
            AgentFailureReason.TargetUnreachable,
            catalog.Backups is [.., var oldest]
                ? $"The target precedes the oldest backup ({oldest.Manifest.CompletedAt:u}, revision {oldest.Manifest.Revision})."
                : "The cluster's history does not have the target, and the store has no backup of this cluster.");
    }

    public IEnumerable<Pair> ReadPairs(KeyInterval range)
    {
        using var view = state.OpenView();
        foreach (var pair in view.Pairs(range.Start, range.End))
            yield return pair;
    }

    /// <summary>Replays the rest of the archive, and records who has changed the keys under a prefix, and when.</summary>
    public async Task ReplayLaterChangesAsync(KeyInterval range, ScratchTables tables)
    {
        do
        {
            state.Replay(_segment, new ReplayTarget(), (command, change) =>
            {
                if (!change.Key.StartsWith(range.Start.Span))
                    return;
                var (isDeletion, time) = (change.Type == Protocol.Etcd.Event.Types.EventType.Delete, command.TimeUnixMs);
                tables.Add(
                    change.Key, new(change.Revision, isDeletion, DateTimeOffset.FromUnixTimeMilliseconds(time), command.Identity?.User));
            });
        }
        while (await TryReadLaterSegmentAsync());
    }

    public async ValueTask DisposeAsync()
    {
        await log.DisposeAsync();
        state.Dispose();
    }

    private static async Task<RestoredState> RestoreBackupAsync(
        BackupRepository repository, BackupSafeguards safeguards, StoredBackup backup, string directory,
        CancellationToken cancellationToken)
    {
        if (Directory.Exists(directory))
            Directory.Delete(directory, recursive: true); // the remains of a damaged backup

        await using var snapshot = await new BackupFolder(repository, backup.Location).OpenSnapshotAsync(
            backup.Manifest.Data, cancellationToken);
        var state = await RestoredState.FromArchiveAsync(directory, snapshot, cancellationToken);
        try
        {
            state.Verify(safeguards.GetExpectedHashes(backup.Manifest), cancellationToken);
            return state;
        }
        catch
        {
            state.Dispose();
            throw;
        }
    }

    private async Task ReplayToTargetAsync(ReplayPlan plan)
    {
        while (!state.Replay(_segment, plan.Target))
        {
            _segment = await log.MoveNextAsync() ? log.Current : throw new AgentException(
                AgentFailureReason.TargetUnreachable,
                $"No archived log reaches the target. The closest earlier state is revision {Revision}, of {plan.CompleteAt:u}; choose "
                + "that revision, or one that the cluster's history still has.");
        }

        if (plan.Candidates?.Describe(state.NotedRevisions) is { } candidates)
            throw HistoryTarget.Ambiguous(candidates);
    }

    /// <summary>Damage after the target only ends the replay. The cluster's history must then have the changes after the request.</summary>
    private async Task<bool> TryReadLaterSegmentAsync()
    {
        try
        {
            if (!await log.MoveNextAsync())
                return false;
            _segment = log.Current;
            return true;
        }
        catch (AgentException error) when (error.IsUnreadableObject())
        {
            return false;
        }
    }
}
