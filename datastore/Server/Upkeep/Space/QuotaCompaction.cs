// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue;
using Raft.Server.Logs.Audit;

namespace Raft.Server.Upkeep.Space;

/// <summary>Carries out the <see cref="QuotaCompactionPolicy"/> on the leader.</summary>
internal sealed class QuotaCompaction(Node.Node node, OwnActions actions, TimeProvider time, ILogger logger)
{
    /// <summary>Old history grows slowly, and measuring it reads it.</summary>
    private static readonly TimeSpan MeasurementInterval = TimeSpan.FromMinutes(1);

    private long? _measuredAt;
    private long _compactedUnixMs;

    /// <summary>The time of this member's last quota compaction since its start, or 0. Thread-safe.</summary>
    public long CompactedUnixMs => Volatile.Read(ref _compactedUnixMs);

    /// <summary>Returns null if no compaction is due.</summary>
    public HistoryCut? FindDue(SpaceFacts facts)
    {
        var status = node.Status;
        var cut = status.IsLeader ? QuotaCompactionPolicy.Decide(facts, status.QuorumRoom ?? long.MaxValue) : null;
        var wasMeasured = _measuredAt is { } last && time.GetElapsedTime(last) < MeasurementInterval;
        return cut is { IsUrgent: false } && wasMeasured ? null : cut;
    }

    /// <exception cref="InvalidOperationException">The store has rejected the compaction.</exception>
    public async Task RunAsync(HistoryCut cut)
    {
        _measuredAt = time.GetTimestamp();
        if (FindRevision(cut) is not { } revision)
        {
            return;
        }

        var error = (await actions.CompactAsync(revision)).Error;
        if (error is null)
        {
            logger.CompactedForQuota(revision);
            Volatile.Write(ref _compactedUnixMs, time.GetUtcNow().ToUnixTimeMilliseconds());
        }
        else if (error != StoreError.Compacted)
        {
            throw new InvalidOperationException(error.Message);
        }
    }

    private long? FindRevision(HistoryCut cut)
    {
        var writtenBy = cut.IsUrgent ? DateTimeOffset.MaxValue : time.GetUtcNow() - QuotaCompactionPolicy.RecentAge;
        using var view = node.Store.OpenView();
        var (revision, bytes) = view.MeasureOldestHistory(cut.Bytes, writtenBy.ToUnixTimeMilliseconds());
        return bytes > cut.BytesMin ? revision : null;
    }
}
