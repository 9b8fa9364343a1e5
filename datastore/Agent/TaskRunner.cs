// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Archiving;
using Raft.Agent.Backups;
using Raft.Agent.Following;
using Raft.Agent.InPlace;
using Raft.Agent.Layout;
using Raft.Agent.Mirroring;
using Raft.Agent.Restoring;
using Raft.Agent.Retention;
using Raft.Agent.RollingBack;
using Raft.Agent.Stores;
using Raft.Agent.Stores.Providers;
using Raft.AgentApi;

namespace Raft.Agent;

/// <summary>Runs one task and converts every outcome into a result.</summary>
internal sealed class TaskRunner(ILogger logger)
{
    /// <summary>
    /// The limits for uploads. Uploads wait longer for an unavailable store, because a new attempt starts from the beginning.
    /// </summary>
    private static readonly StoreLimits TransferLimits = new() { RetryPeriod = TimeSpan.FromMinutes(15) };

    private volatile AgentStatus _status = new();

    public AgentStatus Status => _status;

    /// <inheritdoc cref="BackupRepository.OnTransfer"/>
    public Action<long, long> OnTransfer { get; init; } = static (_, _) => { };

    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <inheritdoc cref="BackupRepository.Site"/>
    public string? Site { get; init; } = Sites.Name(Environment.GetEnvironmentVariable(AgentProtocol.SiteVariable));

    public BackupSafeguards Safeguards { get; init; } = new();

    public Func<StoreSettings, ILogger, StoreLimits?, IObjectStore> CreateStore { get; init; } = ObjectStoreFactory.Create;

    public async Task<AgentResult> RunAsync(AgentTask task, CancellationToken cancellationToken)
    {
        var name = task.GetType().Name;
        logger.LogInformation("Starting {Task}", name);
        try
        {
            if (CopyGuard.Check(Environment.GetEnvironmentVariable, Time.GetUtcNow()) is { } refusal)
                throw new AgentException(refusal.Reason, refusal.Message);
            var result = await DispatchAsync(task, cancellationToken);
            logger.LogInformation("Completed {Task}: {Result}", name, AgentProtocol.Encode(result));
            return result;
        }
        catch (Exception) when (cancellationToken.IsCancellationRequested)
        {
            logger.LogInformation("Stopped {Task} on request", name);
            return task is ArchiveTask or MirrorTask or FollowTask or OldSourceTask
                ? new()
                : Fail(new(AgentFailureReason.Interrupted, "The agent was stopped before it completed its task."));
        }
        catch (Exception error)
        {
            var failure = error.ToFailure();
            var unexpected = failure.Reason == AgentFailureReason.InternalError ? error : null;
            logger.LogError(unexpected, "{Task} failed with {Reason}: {Error}", name, failure.Reason, failure.Message);
            return Fail(failure);
        }
    }

    /// <summary>Runs a task, and leaves its exceptions to the caller.</summary>
    public async Task<AgentResult> DispatchAsync(AgentTask task, CancellationToken cancellationToken)
    {
        switch (task)
        {
            case ProbeTask probe:
                using (var repository = Open(probe.Store))
                    return new() { Contents = await StoreProbe.RunAsync(repository, probe, cancellationToken) };

            case BackupTask { FindsFolder: true } backup:
                using (var repository = Open(backup.Store, TransferLimits))
                    return new() { Backup = await HistoryBackup.RunAsync(backup, repository, Time, logger, cancellationToken) };

            case BackupTask backup:
                using (var repository = Open(backup.Store, TransferLimits))
                    return new() { Backup = await new FullBackup(backup, repository, Time, logger).RunAsync(cancellationToken) };

            case CopyTask copy:
                using (var source = Open(copy.Store, TransferLimits))
                using (var destination = Open(copy.Destination, TransferLimits))
                    return new() { Backup = await BackupCopy.RunAsync(source, destination, copy.Backup, cancellationToken) };

            case VerifyTask verify:
                using (var repository = Open(verify.Store))
                {
                    var verifier = new BackupVerifier(verify, repository, Safeguards, Time, logger);
                    return new() { Verification = await verifier.RunAsync(cancellationToken) };
                }

            case RetentionTask retention:
                using (var repository = Open(retention.Store))
                {
                    var pruner = new BackupPruner(retention, repository, Safeguards, logger);
                    return new() { Retention = await pruner.RunAsync(Time.GetUtcNow(), cancellationToken) };
                }

            case DeleteTask delete:
                using (var repository = Open(delete.Store))
                {
                    return await new BackupFolder(repository, delete.Backup).TryDeleteAsync(cancellationToken)
                        ? new()
                        : throw new AgentException(AgentFailureReason.ObjectLocked, $"An object lock protects {delete.Backup}.");
                }

            case RestoreTask restore:
                using (var repository = Open(restore.Store))
                {
                    var restorer = new ClusterRestorer(restore, repository, Safeguards, Report, logger);
                    return await restorer.RunAsync(cancellationToken);
                }

            case RestorePreviewTask preview:
                using (var repository = Open(preview.Store))
                {
                    var previewer = new RestorePreviewer(preview, repository, Safeguards, Report, Time, logger);
                    return new() { Preview = await previewer.RunAsync(cancellationToken) };
                }

            case SaveTask save:
                using (var repository = Open(save.Store))
                {
                    var saver = new StateSaver(save, repository, Safeguards, Report, Time, logger);
                    return new() { Saved = await saver.RunAsync(cancellationToken) };
                }

            case ArchiveTask { FindsFolder: true } archive:
                using (var repository = Open(archive.Store))
                    await new HistoryArchiver(archive, repository, Report, Time, logger).RunAsync(cancellationToken);
                return new();

            case ArchiveTask archive:
                using (var repository = Open(archive.Store))
                    await new LogArchiver(archive, repository, Report, Time, logger).RunAsync(cancellationToken);
                return new();

            case MirrorTask mirror:
                await new Mirror(mirror, Report, logger).RunAsync(cancellationToken);
                return new();

            case ImportTask import:
                await using (var importer = new Importer(import, Report, Time, logger))
                {
                    var imported = await importer.RunAsync(cancellationToken);
                    await importer.HandOverAsync(cancellationToken);
                    return new() { Restore = imported };
                }

            case SuccessorTask successor:
                return new() { IsReplaced = await SuccessorCheck.RunAsync(successor, cancellationToken) };

            case OldSourceTask oldSource:
                await OldSourceWatch.RunAsync(oldSource, Report, Time, logger, cancellationToken);
                return new();

            case FollowTask follow:
                await SourceFollower.RunUntilStoppedAsync(follow, Time, logger, cancellationToken);
                return new();
            case RollbackTask rollback:
                var prefixRollback = new PrefixRollback(rollback, store => Open(store), Safeguards, Report, Time, logger);
                return new() { Rollback = await prefixRollback.RunAsync(cancellationToken) };
            default:
                throw new AgentException(AgentFailureReason.InvalidTask, $"This agent cannot run a {task.GetType().Name}.");
        }
    }

    public BackupRepository Open(StoreSettings settings, StoreLimits? limits = null) =>
        new(CreateStore(settings, logger, limits), settings.Encryption) { OnTransfer = OnTransfer, Site = Site };

    /// <summary>A rollback that fails can have written some of its keys.</summary>
    private AgentResult Fail(AgentFailure failure) => new() { Failure = failure, Rollback = _status.Rollback };

    private void Report(AgentStatus status) => _status = status;
}
