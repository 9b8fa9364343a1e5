// SPDX-License-Identifier: Apache-2.0

using Raft.Server.Settings;
using Raft.Storage;

namespace Raft.Server.Upkeep.Space;

/// <summary>Decides when to compact the store, and up to which revision. All times are measured from member startup.</summary>
internal abstract class AutoCompactionPolicy
{
    /// <summary>The interval at which the policy must be evaluated.</summary>
    public abstract TimeSpan Interval { get; }

    /// <summary>Creates the policy for the given settings. Returns null if automatic compaction is disabled.</summary>
    /// <param name="ages">The last result of <see cref="Record"/> before the member has stopped.</param>
    public static AutoCompactionPolicy? Create(AutoCompactionSettings settings, IReadOnlyList<RevisionAge> ages) => settings switch
    {
        { Mode: AutoCompactionMode.Periodic, Period: var period } when period > TimeSpan.Zero => new PeriodicCompaction(period, ages),
        { Mode: AutoCompactionMode.Revision, Revisions: var revisions and > 0 } => new RevisionCompaction(revisions),
        _ => null,
    };

    /// <summary>Records the current revision. Followers do this too, because they may become the leader later.</summary>
    /// <returns>The state that the policy needs after a restart, or null.</returns>
    public virtual IReadOnlyList<RevisionAge>? Record(TimeSpan now, long revision) => null;

    /// <summary>Returns the revision to compact to, or null if no compaction is due.</summary>
    public abstract long? GetDueRevision(TimeSpan now, long revision);

    /// <summary>Records that the compaction has succeeded.</summary>
    public virtual void Complete(TimeSpan now)
    {
    }
}

/// <summary>
/// Retains the history for a fixed period. As in etcd, the first compaction is due after one period. Later compactions run once per period,
/// or hourly if the period is longer than an hour. A failed compaction is retried after a tenth of that interval.
/// </summary>
/// <remarks>Only the time for which the member has run counts, because the wall clock may have jumped while it was stopped.</remarks>
internal sealed class PeriodicCompaction(TimeSpan period, IReadOnlyList<RevisionAge> ages) : AutoCompactionPolicy
{
    private const int EvaluationsPerCompaction = 10;

    private static readonly TimeSpan CompactionIntervalMax = TimeSpan.FromHours(1);

    private readonly TimeSpan _period = period;
    private readonly TimeSpan _compactionInterval = period < CompactionIntervalMax ? period : CompactionIntervalMax;
    private readonly Queue<(TimeSpan Time, long Revision)> _revisions =
        new(ages.Select(static age => (-TimeSpan.FromMilliseconds(age.Milliseconds), age.Revision)));

    private TimeSpan _next;

    public override TimeSpan Interval => _compactionInterval / EvaluationsPerCompaction;

    public override IReadOnlyList<RevisionAge> Record(TimeSpan now, long revision)
    {
        if (_revisions.Count == 0 || _revisions.Last().Revision < revision)
        {
            _revisions.Enqueue((now, revision));
        }

        // Of the samples that are older than the retention period, keep only the newest.
        while (_revisions.Count > 1 && _revisions.ElementAt(1).Time <= now - _period)
        {
            _revisions.Dequeue();
        }

        return [.. _revisions.Select(sample => new RevisionAge(sample.Revision, (long)(now - sample.Time).TotalMilliseconds))];
    }

    public override long? GetDueRevision(TimeSpan now, long revision) =>
        now >= _next && _revisions.TryPeek(out var oldest) && oldest.Time <= now - _period ? oldest.Revision : null;

    public override void Complete(TimeSpan now) => _next = now + _compactionInterval;
}

/// <summary>Retains a fixed number of revisions. As in etcd, the policy is evaluated every five minutes.</summary>
internal sealed class RevisionCompaction(long revisions) : AutoCompactionPolicy
{
    public override TimeSpan Interval { get; } = TimeSpan.FromMinutes(5);

    public override long? GetDueRevision(TimeSpan now, long revision) => revision > revisions ? revision - revisions : null;
}
