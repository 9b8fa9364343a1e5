// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Raft.Operator.Api;

namespace Raft.Operator.Planning.Rules;

/// <summary>
/// Follows a member that is behind the leader. With a large store, catching up can take longer than any timeout, so the timeouts wait
/// while what remains keeps falling. The status remembers the lowest figures, because a single observation shows no trend.
/// </summary>
internal static class CatchUp
{
    private static readonly TimeSpan ReplayPatience = TimeSpan.FromMinutes(1);

    /// <summary>Both members read the whole snapshot to verify it, and no figure falls in the meantime.</summary>
    private static readonly TimeSpan TransferPatience = TimeSpan.FromMinutes(10);

    /// <summary>Returns the progress to record in the status, or null if the member is not behind.</summary>
    public static CatchUpStatus? Find(ClusterView view, MemberSlot slot)
    {
        if (slot.Pod is not { } pod || (view.MembersKnown && slot.Member is null))
            return null;

        // The member falls further behind while it is away, so its entries are counted again afterwards.
        var previous = view.Status.Members?.FirstOrDefault(member => member.PodUid == pod.Uid)?.CatchUp;
        if (!slot.Serving)
            return previous is null ? null : previous with { LowestEntries = null };

        // Few entries can be large. The member then finds by itself that it is behind, and is not ready.
        if (slot.CaughtUp && (slot.IsReady || slot.RemainingEntries == 0))
            return null;

        var current = (previous ?? new() { ProgressAt = view.Now.UtcDateTime }) with
        {
            RemainingEntries = slot.RemainingEntries,
            RemainingBytes = slot.RemainingBytes,
        };
        return (slot.RemainingBytes, slot.RemainingEntries) switch
        {
            ({ } bytes, _) when bytes >= current.LowestBytes => current,
            ({ } bytes, _) => current with { LowestBytes = bytes, LowestEntries = null, ProgressAt = view.Now.UtcDateTime },
            (_, var entries) when entries < current.LowestEntries =>
                current with { LowestEntries = entries, ProgressAt = view.Now.UtcDateTime },
            (_, var entries) => current with { LowestEntries = current.LowestEntries ?? entries },
        };
    }

    /// <summary>Whether the member is behind, and has recently made progress.</summary>
    public static bool IsAdvancing(ClusterView view, MemberSlot slot) =>
        slot.Ailment is not { IsTooSlow: true } && Find(view, slot) is { } progress
        && view.Now.UtcDateTime - progress.ProgressAt < (progress.RemainingBytes is null ? ReplayPatience : TransferPatience);

    /// <summary>Returns why the member will not catch up without help, or null. Other ailments have their own reports.</summary>
    public static string? FindObstacle(ClusterView view, MemberSlot slot) =>
        slot.Ailment is { IsTooSlow: true } ailment ? ailment.Description
        : slot is { Serving: true, CaughtUp: false } && Find(view, slot) is { } progress
            && (progress.LowestBytes is not null || slot.Ailment is null) && view.Now.UtcDateTime - progress.ProgressAt >= TransferPatience
            ? $"it has not come closer to the leader since {progress.ProgressAt:u}; check its disk, its link and the leader's log"
        : null;

    /// <summary>Describes what remains, or returns null if the member is not behind.</summary>
    public static string? Describe(ClusterView view, MemberSlot slot) => !slot.Serving ? null : Find(view, slot) switch
    {
        { RemainingBytes: < 1 << 20 } => "it is installing a snapshot",
        { RemainingBytes: { } bytes } => string.Create(CultureInfo.InvariantCulture, $"{bytes >> 20} MiB of a snapshot remain"),
        { RemainingEntries: var entries } => string.Create(CultureInfo.InvariantCulture, $"{entries} log entries remain"),
        null => null,
    };
}
