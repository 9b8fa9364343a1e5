// SPDX-License-Identifier: Apache-2.0

using Raft.Client;
using Raft.Node;
using Raft.Storage.Ordered;

namespace Raft.Server.Upkeep.Space;

internal enum RewriteReason
{
    None,
    Garbage,
    Quota,
    OversizedFiles,
    SmallFiles,
}

/// <param name="Report">The room for writes, and the sizes of the spare log.</param>
/// <param name="Rewrite">Why the store should be rewritten now.</param>
/// <param name="ExceedsQuota">Whether the member should raise the NOSPACE alarm.</param>
/// <param name="IsCatchingUp">Whether the member replays the log, or has not reclaimed the garbage of a replay yet.</param>
internal readonly record struct SpacePlan(SpaceReport Report, StoreFit Fit, RewriteReason Rewrite, bool ExceedsQuota, bool IsCatchingUp);

/// <summary>All decisions about a member's disk space, as a pure function. <c>docs/how-to/free-space.md</c> describes them.</summary>
internal static class SpacePolicy
{
    /// <summary>The disk space that one merge can need, however large the store is.</summary>
    private const long MergeBytesMax = 2L << 30;

    /// <summary>The spare log of a small store. It covers a restart of the archiver.</summary>
    private const long SpareLogBytesMin = 256L << 20;

    private static readonly TimeSpan RetryDelayMin = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan RetryDelayMax = TimeSpan.FromMinutes(16);

    /// <summary>On a full volume, clients wait for the next attempt.</summary>
    private static readonly TimeSpan FullRetryDelayMax = TimeSpan.FromSeconds(10);

    /// <summary>The least time between rewrites that free little.</summary>
    private static readonly TimeSpan SmallGainInterval = TimeSpan.FromSeconds(30);

    public static SpacePlan Decide(SpaceFacts facts)
    {
        var (volume, store) = (facts.Volume, facts.StoreBytes);
        var (reserve, free) = (volume.ReserveBytes, volume.FreeBytes + facts.SpareLogBytes);

        // A volume is tight once the usual merges may not fit. It stays so until it has twice that, to avoid changing back and forth.
        var needed = Math.Min(facts.DiskBytes, MergeBytesMax) + (4 * reserve);
        var isTight = free < (facts.UsesSmallFiles ? 2 * needed : needed);

        // Merges that fall behind grow, so writes must slow down while they still fit.
        var room = free - reserve - facts.UnflushedBytes - (isTight ? Math.Min(facts.UnmergedBytes, reserve / 2) : 0);

        // Beyond half of the store's size, a snapshot is faster than a replay. The spare log is not compressed, and must not outgrow a
        // store that is. A member that is faster than the writes receives the store before as much log has been written.
        var report = new SpaceReport(
            room,
            SpareLogBytes: Math.Min(Math.Max(SpareLogBytesMin, Math.Min(store / 2, facts.DiskBytes)), (free - needed) / 2),
            HeldLogBytes: Math.Min(SpareLogBytesMin + (2 * store), free - needed));

        // RocksDB judges a merge by its input. If that is mostly garbage, the output can fit all the same.
        var fit = new StoreFit(
            FileBytes: isTight ? Math.Max(256 << 10, reserve / 16) : null,
            MergeBytes: facts.IsRewriting && facts.InUseBytes * 5 / 4 < volume.MergeBytes ? long.MaxValue : volume.MergeBytes,
            MayRunOut: volume.FreeBytes < facts.UnflushedBytes + (reserve / 2),
            SpreadsDeletions: volume.FreeBytes >= 2 * needed);

        // Garbage raises no alarm while a rewrite can remove it. Otherwise, revoking one large lease could stop all puts.
        var garbage = facts.LastRewrite is { HasFailed: true } ? 0 : GetGarbageMax(facts);

        // A replay outruns the removal of the history that it compacts. The leader has enforced the quota on the same writes.
        var isCatchingUp = facts.IsBehind
            || (facts.WasCatchingUp && (facts.HasCompactionWork || (store > facts.QuotaBytes && store - garbage <= facts.QuotaBytes)));

        // With quota compactions, only the keys count, however far a burst of writes outruns the removal of their history.
        var reclaimable = garbage + facts.RemovableBytes ?? Math.Min(garbage, facts.QuotaBytes);
        var exceedsQuota = !isCatchingUp && store - reclaimable > facts.QuotaBytes;
        var rewrite = facts.IsRewriting ? RewriteReason.None : FindRewrite(facts, room, exceedsQuota);
        return new(report, fit, rewrite, exceedsQuota, isCatchingUp);
    }

    /// <summary>
    /// The size in use can be a few percent too high. The obsolete records give a second bound, which is exact after a rewrite.
    /// It lacks the tombstones, and their overhead in the write buffers and in the indexes of files.
    /// </summary>
    private static long GetGarbageMax(SpaceFacts facts) =>
        Math.Min(8 * Math.Min(facts.ObsoleteBytes, facts.StoreBytes), facts.StoreBytes - (facts.InUseBytes / 16 * 15 ?? 0));

    private static RewriteReason FindRewrite(SpaceFacts facts, long room, bool exceedsQuota)
    {
        // RocksDB reclaims space only as a side effect of writes, and the alarm rejects most of them.
        if (facts is { HasAlarm: true, HasNewCompaction: true })
        {
            return RewriteReason.Quota;
        }

        // Leave at least half of the time to requests, and more after each rewrite that has not helped.
        var last = facts.LastRewrite ?? new(TimeSpan.MaxValue, TimeSpan.Zero);
        var backoff = new ExponentialBackoff(RetryDelayMin, room <= 0 ? FullRetryDelayMax : RetryDelayMax);
        var retryDelay = last.Misses == 0 ? TimeSpan.Zero : backoff.GetDelay(last.Misses - 1);
        if (last.Age < last.Duration + retryDelay)
        {
            return RewriteReason.None;
        }

        // A store that barely fits into its quota gains little from each rewrite, so these get a tenth of the time at most.
        var isAtQuota = facts.HasAlarm || (facts.StoreBytes > facts.QuotaBytes && !exceedsQuota);
        return facts.InUseBytes is { } inUse && IsWorthRewriting(facts, inUse, room) ? RewriteReason.Garbage
            : facts.InUseBytes is not null && isAtQuota && GetGarbageMax(facts) > 0
                && last.Age >= SmallGainInterval && last.Age >= 10 * last.Duration ? RewriteReason.Quota
            : facts.HasOversizedFiles ? RewriteReason.OversizedFiles
            : facts.HasManySmallFiles ? RewriteReason.SmallFiles
            : RewriteReason.None;
    }

    /// <summary>
    /// A rewrite costs the size in use. It is worth that if it frees at least as much, or if the store approaches its quota or the size of
    /// the volume. On a nearly full volume, little garbage suffices.
    /// </summary>
    private static bool IsWorthRewriting(SpaceFacts facts, long inUse, long room)
    {
        var (store, reserve) = (facts.StoreBytes, facts.Volume.ReserveBytes);
        var (garbage, capacity) = (Math.Min(facts.ObsoleteBytes, store - inUse), Math.Min(facts.QuotaBytes, store + Math.Max(0, room)));
        return (garbage >= Math.Max(1 << 20, capacity / 8) && (garbage >= inUse || store >= capacity * 0.6))
            || Math.Min(facts.ObsoleteBytes, facts.DiskBytes) >= Math.Max(room < -reserve / 4 ? 1 : reserve / 8, 2 * room);
    }
}
