// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Protocol.Etcd;
using Raft.Server.Logs.Audit;
using Raft.Server.Settings;
using Raft.Storage.Ordered;

namespace Raft.Server.Upkeep.Space;

/// <summary>
/// The loop around the <see cref="SpacePolicy"/>: it gathers the facts, and carries out the plan. It runs outside the event loop, because
/// a sick disk may not respond.
/// </summary>
internal sealed class SpaceKeeper
{
    private static readonly TimeSpan FileCheckInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan WarningInterval = TimeSpan.FromMinutes(1);

    private readonly Node.Node _node;
    private readonly OwnActions _actions;
    private readonly RocksStore _files;
    private readonly Func<long> _getSpareLogBytes;
    private readonly long _quotaBytes;
    private readonly QuotaCompaction? _quotaCompaction;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly Lock _fitting = new();

    private StoreFit _fit;
    private Task _rewrite = Task.CompletedTask;
    private Task _alarm = Task.CompletedTask;
    private Task _compaction = Task.CompletedTask;
    private LogIndex _previousCommit = new(ulong.MaxValue);
    private bool _wasCatchingUp;
    private long _filesCheckedAt;
    private long? _warnedAt;
    private long? _stalledFileBytes;
    private volatile bool _isFull;

    public SpaceKeeper(
        Node.Node node, OwnActions actions, RocksStore files, Func<long> getSpareLogBytes, ServerOptions options, TimeProvider time,
        ILogger logger)
    {
        _actions = actions;
        (_node, _files, _getSpareLogBytes, _time, _logger) = (node, files, getSpareLogBytes, time, logger);
        _quotaBytes = options.QuotaBackendBytes;
        _quotaCompaction = options.CompactsForQuota ? new(node, actions, time, logger) : null;
        Rewrites = new(files, node.Store, node.WaitForCompactionAsync, Report, time, logger);
    }

    public StoreRewrites Rewrites { get; }

    /// <summary>Whether this member's volume had only its reserve left at the last measurement. Thread-safe.</summary>
    public bool IsFull => _isFull;

    /// <summary>The size that threatens the quota. With quota compactions, that is only the size of the keys. Thread-safe.</summary>
    public long QuotaUsedBytes => _quotaCompaction is null ? _files.SizeBytes.Total : _node.Store.Live.KeyBytes ?? 0;

    /// <inheritdoc cref="QuotaCompaction.CompactedUnixMs"/>
    public long QuotaCompactionUnixMs => _quotaCompaction?.CompactedUnixMs ?? 0;

    /// <summary>Adapts the store to the free space, and informs the node. It starts nothing. Thread-safe.</summary>
    public void Report() => Apply(new(default, _quotaBytes, StoreBytes: 0), compactedRevision: 0);

    /// <summary>Runs one round, and waits for nothing that it starts. Call it at each heartbeat.</summary>
    public void Check(CancellationToken stop)
    {
        if (_files.StalledFileBytes is { } bytes && bytes != _stalledFileBytes)
        {
            _stalledFileBytes = bytes;
            _node.ReportStoreProgress();
        }

        if (_files.Damage.IsFound)
        {
            Report();
            return;
        }

        // Read the alarm before the size. A size from before a defragmentation could raise an alarm that has just been disarmed.
        var (isIdle, wasRaising) = (_rewrite.IsCompleted, !_alarm.IsCompleted);
        var wasCompacting = !_compaction.IsCompleted;
        var (hasAlarm, hasOwnAlarm, compactedRevision, hasCompactionWork) = ReadStore();
        var checksFiles = isIdle && _time.GetElapsedTime(_filesCheckedAt) >= FileCheckInterval;
        _filesCheckedAt = checksFiles ? _time.GetTimestamp() : _filesCheckedAt;
        var status = _node.Status.Consensus;
        var known = new SpaceFacts(default, _quotaBytes, StoreBytes: 0)
        {
            IsBehind = status.Role != Role.Leader && status.Applied < _previousCommit,
            WasCatchingUp = status.Role != Role.Leader && _wasCatchingUp,
            HasCompactionWork = hasCompactionWork,
            HasAlarm = hasAlarm,
            HasOversizedFiles = checksFiles && _files.HasOversizedFiles,
            HasManySmallFiles = checksFiles && _files.HasManySmallFiles,
        };
        var (facts, plan) = Apply(known, compactedRevision);
        _previousCommit = status.Leader == MemberId.None ? new(ulong.MaxValue) : status.ClusterCommit;
        _wasCatchingUp = plan.IsCatchingUp;
        if (plan.Rewrite != RewriteReason.None && isIdle)
        {
            _rewrite = RunAsync("Reclaiming space", () => _actions.DefragmentAsync(RewriteAsync(plan.Rewrite, stop)), stop);
        }

        if (!wasCompacting && _quotaCompaction?.FindDue(facts) is { } cut)
        {
            _compaction = RunAsync("Compacting the oldest history", () => _quotaCompaction.RunAsync(cut), stop);
        }

        if (plan.ExceedsQuota && !hasOwnAlarm && !wasRaising && _node.Status.Consensus.Leader != MemberId.None)
        {
            _logger.QuotaExceeded(facts.StoreBytes, _quotaBytes);
            _alarm = RunAsync("Raising the NOSPACE alarm", RaiseAlarmAsync, stop);
        }

        if (plan.Report.RoomBytes <= 0 && (_warnedAt is not { } last || _time.GetElapsedTime(last) >= WarningInterval))
        {
            _warnedAt = _time.GetTimestamp();
            _logger.VolumeFull(facts.Volume.ReserveBytes);
        }
    }

    private (bool HasAlarm, bool HasOwnAlarm, long CompactedRevision, bool HasCompactionWork) ReadStore()
    {
        using var view = _node.Store.OpenView();
        var self = _node.Status.Consensus.Id.Value;
        var hasOwnAlarm = view.HasNoSpaceAlarm && view.Alarms(AlarmType.Nospace).Any(alarm => alarm.MemberID == self);
        return (view.HasNoSpaceAlarm, hasOwnAlarm, view.CompactedRevision, view.HasCompactionWork);
    }

    private (SpaceFacts Facts, SpacePlan Plan) Apply(SpaceFacts known, long compactedRevision)
    {
        SpaceFacts facts;
        SpacePlan plan;
        var written = _node.Store.WrittenBytes;
        lock (_fitting)
        {
            // A write that is flushed between two measurements must count twice rather than not at all.
            var (unflushed, unmerged) = _files.PendingBytes;
            var live = _node.Store.Live;
            facts = Rewrites.Describe(known, compactedRevision) with
            {
                RemovableBytes = _quotaCompaction is null ? null : Math.Max(0, live.Bytes - live.KeyBytes ?? 0),
                UnflushedBytes = unflushed,
                UnmergedBytes = unmerged,
                SpareLogBytes = _getSpareLogBytes(),
                Volume = _files.Volume,
                UsesSmallFiles = _fit.FileBytes is not null,
            };
            plan = SpacePolicy.Decide(facts);
            _files.Fit(_fit = plan.Fit);
            _isFull = plan.Report.RoomBytes <= 0;
        }

        _node.ReportSpace(plan.Report with { WrittenBytes = written });
        return (facts, plan);
    }

    private Task RewriteAsync(RewriteReason reason, CancellationToken stop) => reason switch
    {
        RewriteReason.SmallFiles => Rewrites.DefragmentValuesAsync("it has many small files", stop),
        RewriteReason.OversizedFiles => Rewrites.DefragmentAsync("the volume is running out of room for merges of large files", stop),
        RewriteReason.Quota => Rewrites.DefragmentAsync("it exceeds its quota", stop),
        _ => Rewrites.DefragmentAsync("it contains garbage", stop),
    };

    private Task RaiseAlarmAsync() => _actions.RaiseAlarmAsync(AlarmType.Nospace, _node.Status.Consensus.Id.Value);

    private async Task RunAsync(string name, Func<Task> work, CancellationToken stop)
    {
        try
        {
            await Task.Run(work, stop);
        }
        catch (Exception error) when (error is not OperationCanceledException && !stop.IsCancellationRequested)
        {
            _logger.BackgroundTaskFailed(name, RetryDelay, error.Message);
            await Task.Delay(RetryDelay, _time, stop);
        }
    }
}
