// SPDX-License-Identifier: Apache-2.0

using Raft.AgentApi;
using Raft.Client.Reading;

namespace Raft.Agent.RollingBack;

/// <summary>
/// Records the deletions under the prefix. A key that was changed after the request has a higher mod revision, but a deleted key leaves
/// nothing that a transaction could compare.
/// </summary>
internal sealed class DeletionFollower(LiveCluster cluster, ScratchTables tables, CancellationToken cancellationToken) : IAsyncDisposable
{
    private const int PartBytes = 1024 * 1024;

    /// <summary>Stays open, because a new watch for each batch would need a connection, and would read the history.</summary>
    private RevisionWatch? _watch;

    /// <summary>The revision up to which all relevant deletions have been recorded.</summary>
    public long Covered { get; set; }

    public async Task CatchUpAsync()
    {
        if (await TryCatchUpAsync())
            return;
        throw new AgentException(
            AgentFailureReason.SourceCompacted,
            $"The changes after revision {Covered} have been compacted, so the rollback cannot find the keys that were deleted after the "
            + "request. Request a new rollback.");
    }

    /// <summary>Reads up to the current revision. Returns false if a compaction has removed some of these changes.</summary>
    public async Task<bool> TryCatchUpAsync()
    {
        var current = await cluster.ReadRevisionAsync();
        if (current <= Covered)
            return true;

        var watch = await WatchAsync();
        try
        {
            for (; Covered < current; Covered = watch.Revision)
            {
                foreach (var deletion in (await watch.NextAsync(awaited: current)).SelectMany(static part => part.Changes))
                    tables.Add(deletion.Kv.Key.Span, new(deletion.Kv.ModRevision, IsDeletion: true));
            }

            return true;
        }
        catch (HistoryCompactedException)
        {
            return false;
        }
    }

    public ValueTask DisposeAsync() => _watch?.DisposeAsync() ?? ValueTask.CompletedTask;

    /// <summary>Returns a watch that continues after <see cref="Covered"/>, which the archive may have advanced.</summary>
    private async Task<RevisionWatch> WatchAsync()
    {
        if (_watch?.Revision == Covered)
            return _watch;

        await DisposeAsync();
        _watch = new(cluster.Members, cluster.Range, Covered + 1, cluster.ReadHeaderAsync, cancellationToken)
        {
            OnlyDeletions = true,
            PartMax = (int.MaxValue, PartBytes),
            Retry = LiveCluster.Retry,
        };
        return _watch;
    }
}
