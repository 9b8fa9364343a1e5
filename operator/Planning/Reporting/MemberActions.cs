// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Planning.Observation;
using Raft.Operator.Planning.Rules;

namespace Raft.Operator.Planning.Reporting;

/// <summary>Lists what a person can do about unhealthy members. None of it loses an acknowledged write.</summary>
internal static class MemberActions
{
    /// <summary>Separates the members that a message is about from the other unhealthy ones.</summary>
    private const string OthersPreface = " Other members need a repair too: ";

    /// <summary>The repairs come first, because they keep all copies of the data.</summary>
    public static List<ClusterAction> List(ClusterView view) =>
        [.. ListRepairs(view), .. ListReplacements(view, view.Slots.Where(slot => StaysUnhealthy(view, slot)))];

    /// <summary>Lists the members whose data is intact, but whose pod, node or disk is at fault.</summary>
    public static IEnumerable<ClusterAction> ListRepairs(ClusterView view) =>
        from slot in view.Slots
        where slot.Ordinal < view.Replicas || slot.Member is not null || MayBeMember(view, slot)
        where DamagedMemberRule.FindDamage(view, slot) is null
        where !slot.HasDamagedStore && slot.Pod?.ExitCode != DamagedMemberRule.DataDamaged
        where HealthRule.HasKnownFault(view, slot)
        select new ClusterAction
        {
            Kind = ActionKinds.RepairMember,
            Member = slot.Name,
            Description = HealthRule.Explain(view, slot),
            Command = slot.Pod is null ? null : UserCommands.DescribePod(view.Desired.Names, slot.Name),
        };

    public static IEnumerable<ClusterAction> ListReplacements(ClusterView view, IEnumerable<MemberSlot> unhealthy) =>
        from slot in unhealthy
        where DamagedMemberRule.AcceptsRequest(view, slot) && !IsImageAtFault(view, slot)
        let outage = LostPodRule.DescribeWait(view, slot)
        let condition = slot.Pod!.Node is null ? "only if no node will ever be able to use its volume: " : ""
        select new ClusterAction
        {
            Kind = ActionKinds.ReplaceMember,
            Member = slot.Name,
            Description = outage ?? $"{condition}{slot.Name} gets a new volume, and copies the data from the other members",
            Command = UserCommands.Replace(view.Desired.Names, slot.Name),
        };

    /// <summary>Returns a sentence about the members that need a repair. It may be empty.</summary>
    public static string DescribeOthers(IEnumerable<ClusterAction> repairs) =>
        string.Join("; ", repairs.Select(repair => $"{repair.Member}: {repair.Description}")) is { Length: > 0 } list
            ? $"{OthersPreface}{list}."
            : "";

    /// <summary>A replacement would discard intact data, and then fail in the same way.</summary>
    private static bool IsImageAtFault(ClusterView view, MemberSlot slot) =>
        PodTrouble.IsPullError(slot.Pod?.Problem) || (slot.Pod?.HasFailingImage == true && UpgradeRule.IsCanary(view, slot));

    /// <summary>A member that is about to be scaled in still counts for the quorum.</summary>
    private static bool MayBeMember(ClusterView view, MemberSlot slot) =>
        !view.MembersKnown && slot.Volume?.MemberId is not null && !view.HasStaleVolume(slot);

    /// <summary>A member that is restarting or catching up needs no help.</summary>
    private static bool StaysUnhealthy(ClusterView view, MemberSlot slot)
    {
        if (slot.Healthy || slot.Pod is not { } pod || view.IsRestarting(slot))
            return false;
        if (pod.Node is null)
            return slot.IsStuckAt(view.Now); // a drained node often returns
        if (HealthRule.HasKnownFault(view, slot) || DamagedMemberRule.FindDamage(view, slot) is not null)
            return true;
        return view.Now - (pod.ReadyChangedAt ?? pod.CreatedAt) >= MemberSlot.StartTimeout && !CatchUp.IsAdvancing(view, slot);
    }
}
