// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.KeyValue;
using Raft.Node;
using Raft.Server.Logs.Audit;
using Raft.Server.Settings;
using Raft.Storage;

namespace Raft.Server.Upkeep.Space;

/// <summary>The store that <see cref="AutoCompaction"/> compacts.</summary>
internal interface ICompactionTarget
{
    bool IsLeader { get; }

    (long Current, long Compacted) Revisions { get; }

    IReadOnlyList<RevisionAge> ReadAges();

    /// <exception cref="IOException">The disk is full or has failed.</exception>
    void WriteAges(IReadOnlyList<RevisionAge> ages);

    /// <summary>Compacts the store on all members. Returns the error message, or null on success.</summary>
    Task<string?> CompactAsync(long revision);
}

/// <summary>
/// Compacts the store automatically (etcd: <c>--auto-compaction-mode</c>). All members sample the current revision periodically, but only
/// the leader proposes a compaction, so the members' clocks do not need to be synchronized.
/// </summary>
internal sealed class AutoCompaction(AutoCompactionPolicy policy, ICompactionTarget store, TimeProvider time, ILogger logger)
{
    private readonly long _start = time.GetTimestamp();

    /// <summary>Runs until canceled. Returns immediately if automatic compaction is disabled.</summary>
    public static async Task RunAsync(
        AutoCompactionSettings settings, ICompactionTarget store, TimeProvider time, ILogger logger, CancellationToken stop)
    {
        if (AutoCompactionPolicy.Create(settings, store.ReadAges()) is not { } policy)
        {
            return;
        }

        var compaction = new AutoCompaction(policy, store, time, logger);
        using var timer = new PeriodicTimer(policy.Interval, time);
        try
        {
            do
            {
                await compaction.RunOnceAsync();
            }
            while (await timer.WaitForNextTickAsync(stop));
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // Also count the time since the last evaluation.
            compaction.Record(time.GetElapsedTime(compaction._start), store.Revisions.Current);
        }
    }

    /// <summary>Compacts the store if a compaction is due. A failed compaction is retried on the next call.</summary>
    public async Task RunOnceAsync()
    {
        var now = time.GetElapsedTime(_start);
        var (current, compacted) = store.Revisions;
        Record(now, current);
        if (!store.IsLeader || policy.GetDueRevision(now, current) is not { } revision)
        {
            return;
        }

        if (revision > compacted)
        {
            logger.AutoCompacting(revision);
            if (await store.CompactAsync(revision) is { } problem)
            {
                logger.AutoCompactionFailed(revision, policy.Interval, problem);
                return;
            }
        }

        policy.Complete(now);
    }

    private void Record(TimeSpan now, long revision)
    {
        try
        {
            if (policy.Record(now, revision) is { } ages)
            {
                store.WriteAges(ages);
            }
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // A compaction matters most when the volume is full.
            logger.BackgroundTaskFailed("Saving the ages of the revisions", policy.Interval, error.Message);
        }
    }
}

/// <summary>Adapts a running node for automatic compaction.</summary>
internal sealed class NodeCompactionTarget(Node.Node node, OwnActions actions, DataDirectory directory) : ICompactionTarget
{
    public bool IsLeader => node.Status.IsLeader;

    public (long Current, long Compacted) Revisions
    {
        get
        {
            using var view = node.Store.OpenView();
            return (view.Revision, view.CompactedRevision);
        }
    }

    public IReadOnlyList<RevisionAge> ReadAges() => directory.ReadRevisionAges();

    public void WriteAges(IReadOnlyList<RevisionAge> ages) => directory.WriteRevisionAges(ages);

    public async Task<string?> CompactAsync(long revision)
    {
        try
        {
            return GetProblem((await actions.CompactAsync(revision)).Error);
        }
        catch (Exception error) when (error is RequestRejectedException or RpcException)
        {
            return error.Message;
        }
    }

    /// <summary>
    /// Returns the error message, or null on success. A revision that is already compacted counts as success, because a previous leader may
    /// have compacted it.
    /// </summary>
    private static string? GetProblem(StoreError? error) => error is null || error == StoreError.Compacted ? null : error.Message;
}
