// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Agent.Layout;
using Raft.Agent.Members;
using Raft.AgentApi;
using Raft.Client;
using Raft.Node;
using Raft.Protocol.V1;

namespace Raft.Agent.Backups;

/// <summary>Streams the snapshot of one member into the store, while a second member hashes the same revision.</summary>
internal sealed class FullBackup(BackupTask task, BackupRepository repository, TimeProvider time, ILogger logger)
{
    private const int AttemptsPerMember = 2;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    /// <summary>A member sends two snapshots at a time, and the timers of three machines can fire together.</summary>
    private static readonly TimeSpan BusyTimeout = TimeSpan.FromMinutes(30);

    private readonly BackupFolder _folder = new(repository, task.Backup);
    private readonly ArchiveSources _members = new(task.Members, task.Backup.Cluster, logger);

    public async Task<BackupResult> RunAsync(CancellationToken cancellationToken)
    {
        var manifest = await _folder.FindManifestAsync(cancellationToken);
        var (started, refusals) = (time.GetTimestamp(), 0);
        for (var attempt = 0; manifest is null; attempt++)
        {
            try
            {
                manifest = await _folder.PublishAsync(await UploadAsync(attempt, cancellationToken), cancellationToken);
            }
            catch (RpcException error) when (error.IsBusy() && time.GetElapsedTime(started) < BusyTimeout)
            {
                refusals++;
                await Task.Delay(RetryDelay, cancellationToken);
            }
            catch (Exception error) when (error.IsMemberFailure() && attempt - refusals + 1 < AttemptsPerMember * _members.Count)
            {
                cancellationToken.ThrowIfCancellationRequested();
                logger.LogWarning(
                    "Failed to back up {Member}; retrying with {Next}: {Error}",
                    _members[attempt].Name, _members[attempt + 1].Name, error.ToFailure().Message);
                await Task.Delay(RetryDelay, cancellationToken);
            }
        }

        return _folder.Describe(manifest);
    }

    private async Task<BackupManifest> UploadAsync(int attempt, CancellationToken cancellationToken)
    {
        var startedAt = time.GetUtcNow();
        using var channel = _members.Connect(attempt);
        using var call = new Archive.ArchiveClient(channel).Snapshot(new ArchiveSnapshotRequest(), cancellationToken: cancellationToken);
        var parts = call.ResponseStream;
        if (!await parts.MoveNext(cancellationToken) || parts.Current.Description is not { Position: { } position } description)
            throw Incomplete();
        _members.CheckClusterId(description.ClusterId);
        logger.LogInformation(
            "Backing up {Bytes} bytes from {Member} at revision {Revision} to {Uri}",
            description.SizeBytes, description.MemberName, position.Revision, _folder.Uri);

        // Request the second member's hashes now, because the revision may be compacted during the upload.
        using var abort = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var confirmation = _members.TryHashAsync(Enumerable.Range(attempt + 1, _members.Count - 1), position.Revision, abort.Token);
        var lastEntryTime = TryReadTimeAsync(new(channel), position.LogIndex, abort.Token);
        List<ReportedHashes> hashes = [];
        try
        {
            var data = await _folder.UploadAsync(ReadChunksAsync(), cancellationToken);
            if (await confirmation is { Hashes: not null } second)
                hashes.Add(CheckAgreement(hashes[0], ReportedHashes.From(second.MemberName, second.Hashes)));

            return new BackupManifest
            {
                Schedule = task.Schedule,
                StartedAt = startedAt,
                CompletedAt = time.GetUtcNow(),
                SoftwareVersion = description.SoftwareVersion,
                Term = position.Term,
                LogIndex = position.LogIndex,
                Revision = position.Revision,
                Clock = DateTimeOffset.FromUnixTimeMilliseconds(position.ClockUnixMs),
                Data = data,
                Hashes = hashes,
                Directories = description.Directories,
                LastEntryUnixMs = await lastEntryTime,
                History = HistoryDescription.From(description.History),
                Site = repository.Site,
            };
        }
        finally
        {
            await abort.CancelAsync();
            await Task.WhenAll(confirmation, lastEntryTime).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadChunksAsync()
        {
            var bytes = 0L;
            await foreach (var part in parts.ReadAllAsync(cancellationToken))
            {
                if (part.Hashes is not null)
                    hashes.Add(ReportedHashes.From(description.MemberName, part.Hashes));
                repository.OnTransfer(bytes += part.Chunk.Length, description.SizeBytes);
                yield return part.Chunk.Memory;
            }

            if (bytes != description.SizeBytes || hashes.Count != 1)
                throw Incomplete();
        }

        AgentException Incomplete() =>
            new(AgentFailureReason.MemberUnavailable, $"Member {_members[attempt].Name} sent an incomplete snapshot.");
    }

    /// <summary>The time of an entry distinguishes a copied disk from its original. A backup is valid without it.</summary>
    private static async Task<long?> TryReadTimeAsync(Archive.ArchiveClient member, ulong index, CancellationToken cancellationToken)
    {
        try
        {
            var entry = await ArchiveSources.ReadEntryAsync(member, index, ClusterClient.Options.WithCancellationToken(cancellationToken));
            return entry is null ? null : OfflineStateMachine.GetTimeUnixMs(entry);
        }
        catch (RpcException)
        {
            return null;
        }
    }

    /// <remarks>
    /// Throws if the members report different hashes, because the backup could never be restored. Retries use other pairs of members, so
    /// one corrupt member does not prevent a backup. Hashes with different compact revisions can only be compared during a restore.
    /// </remarks>
    private static ReportedHashes CheckAgreement(ReportedHashes first, ReportedHashes second) =>
        first.CompactRevision != second.CompactRevision || first.HashKv == second.HashKv
            ? second
            : throw new AgentException(
                AgentFailureReason.MemberUnavailable,
                $"Members {first.Member} and {second.Member} have different data at revision {first.Revision}. Replace the corrupt one.");
}
