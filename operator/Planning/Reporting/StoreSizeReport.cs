// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Planning.Objects;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Reporting;

/// <summary>Reports a store that has reached its quota, or approaches it.</summary>
internal static class StoreSizeReport
{
    private const int QuotaPercent = 70;

    public static Finding NoSpace(ClusterView view)
    {
        if (view.Leader is null)
            return new Finding(null, "NoLeader", "there is no leader");
        if (view.AreVolumesFull)
        {
            const string Remedy = "increase spec.storage.size, or delete keys and compact the history; puts then resume";
            return new Finding(true, "VolumesFull", Remedy) { Actions = [Compact(view)] };
        }

        const string QuotaRemedy =
            "delete keys and compact the history, or increase spec.serverOptions.quotaBackendBytes; the operator then clears the alarm";
        return view.HasNoSpaceAlarm
            ? new Finding(true, "QuotaExceeded", QuotaRemedy) { Actions = [Compact(view)] }
            : new Finding(false, "WithinQuota", "the store is within its quota");
    }

    public static Finding? NearQuota(ClusterView view)
    {
        if (view.Slots.Select(slot => slot.Identity?.Status).FirstOrDefault(IsNearQuota) is not { } full)
            return null;
        var (spec, usage) = (view.Desired.Cluster.Spec, $"the store uses more than {QuotaPercent} % of its quota");
        var isDefault = spec.Compaction is null && !ServerFlags.HasCompactionFlags(spec);
        if (spec.Compaction?.KeepAll == true || (isDefault && full.QuotaUsedBytes is null))
        {
            var message = $"{usage}, and keeps all history unless a client compacts it; set a retention in spec.compaction";
            return new Finding(true, "HistoryNotCompacted", message) { Actions = [Compact(view)] };
        }

        var history = isDefault ? "" : "keep less history, ";
        return new Finding(true, "StoreLarge", $"{usage}; {history}delete keys, or raise spec.serverOptions.quotaBackendBytes");
    }

    /// <summary>A member forgets its compactions when it restarts, so the status keeps the latest.</summary>
    public static DateTime? FindLastCompaction(ClusterView view) =>
        view.Slots.Select(slot => slot.Identity?.Status?.QuotaCompactedAt).Append(view.Status.QuotaCompactedAt).Max();

    private static bool IsNearQuota(MemberReport? member) =>
        member is { QuotaBytes: > 0 } && (member.QuotaUsedBytes ?? member.StoreBytes) > member.QuotaBytes / 100 * QuotaPercent;

    private static ClusterAction Compact(ClusterView view) => new()
    {
        Kind = ActionKinds.CompactHistory,
        Description = "A new spec.compaction frees space only after its retention. To discard all history now, so that lagging watchers "
            + "reload and a lagging standby must be created again",
        Command = UserCommands.Compact(view.Desired.Names),
    };
}
