// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Histories;
using Raft.Agent.Layout;
using Raft.AgentApi;
using Raft.Client;

namespace Raft.Agent.Archiving;

/// <summary>Runs an <see cref="ArchiveTask"/> in the folder of the cluster's history, and moves on if the cluster begins another.</summary>
internal sealed class HistoryArchiver(
    ArchiveTask task, BackupRepository repository, Action<AgentStatus> report, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan RetryDelayMax = TimeSpan.FromSeconds(2);

    /// <summary>The pause between two searches while the members reject the archiver, for example because of its login.</summary>
    private static readonly TimeSpan SearchInterval = TimeSpan.FromSeconds(5);

    private volatile bool _isRejected;

    public async Task RunAsync(CancellationToken stop)
    {
        var folder = await FindFolderAsync(onFailure: failure => report(new() { Failure = failure }), stop);
        while (true)
        {
            using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
            var archiving = new LogArchiver(task with { Cluster = folder }, repository, Observe, time, logger).RunAsync(ended.Token);
            var moving = AwaitOtherFolderAsync(folder, ended.Token);
            var first = await Task.WhenAny(archiving, moving);
            await ended.CancelAsync();
            await Task.WhenAll(archiving, moving).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await first;
            folder = await moving;
        }
    }

    private void Observe(AgentStatus status)
    {
        _isRejected = status.Failure?.Reason == AgentFailureReason.MemberRejected;
        report(status);
    }

    private async Task<ClusterLocation> AwaitOtherFolderAsync(ClusterLocation current, CancellationToken stop)
    {
        while (true)
        {
            await Task.Delay(SearchInterval, time, stop);
            if (_isRejected && await FindFolderAsync(onFailure: static _ => { }, stop) is var found && found != current)
                return found;
        }
    }

    private Task<ClusterLocation> FindFolderAsync(Action<AgentFailure> onFailure, CancellationToken stop)
    {
        var retry = new Retry
        {
            Applies = static error => error.IsMemberFailure() || error is Stores.ObjectStoreException,
            DelayMax = RetryDelayMax,
            OnFailure = error =>
            {
                logger.LogWarning("Cannot find the folder of the cluster; retrying: {Error}", error.ToFailure().Message);
                onFailure(error.ToFailure());
            },
            Time = time,
        };
        return retry.RunAsync(() => HistoryFolder.FindAsync(repository, task.Members, task.Cluster, logger, stop), stop);
    }
}
