// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Upkeep.Space;

/// <summary>How much of the oldest history to compact.</summary>
/// <param name="IsUrgent">Whether writes are about to stop, so that recent history goes too.</param>
/// <param name="BytesMin">A compaction that frees less is not worth the history.</param>
internal readonly record struct HistoryCut(bool IsUrgent, long Bytes, long BytesMin = 0);

/// <summary>Decides when history is compacted to free space, as a pure function. <c>docs/how-to/free-space.md</c> describes it.</summary>
internal static class QuotaCompactionPolicy
{
    /// <summary>Younger history is recent: watchers and standbys may still need it.</summary>
    public static readonly TimeSpan RecentAge = TimeSpan.FromHours(1);

    /// <summary>Returns null if all history can stay.</summary>
    /// <param name="quorumRoom">The bytes that the volumes of a majority can still store.</param>
    public static HistoryCut? Decide(SpaceFacts facts, long quorumRoom)
    {
        // The size in use includes an earlier compaction until that has ended.
        if (facts is not { InUseBytes: { } inUse, RemovableBytes: { } history, HasCompactionWork: false }
            || history < facts.QuotaBytes / 50)
        {
            return null;
        }

        var capacity = Math.Min(facts.QuotaBytes, GetVolumeCapacity(facts, quorumRoom));

        // The operator disarms an alarm only below 90 % of the quota.
        if (inUse >= 0.95 * capacity || (facts.HasAlarm && inUse > 0.85 * capacity))
        {
            return new(IsUrgent: true, Bytes: inUse - (long)(0.85 * capacity));
        }

        return inUse >= 0.8 * capacity ? new(IsUrgent: false, Bytes: inUse - (long)(0.7 * capacity), (long)(0.05 * capacity)) : null;
    }

    /// <summary>Returns the uncompressed size that fits on the volumes. It leaves a fifth for garbage, as a full one stops puts.</summary>
    private static double GetVolumeCapacity(SpaceFacts facts, long quorumRoom)
    {
        var compression = Math.Max(1, (double)facts.StoreBytes / Math.Max(1, facts.DiskBytes));
        return 0.8 * (facts.StoreBytes + (compression * Math.Max(0, quorumRoom)));
    }
}
