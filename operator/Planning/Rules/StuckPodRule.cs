// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Planning.Objects;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Rules;

/// <summary>
/// Replaces pods that cannot recover on their own and are not needed for quorum. This rule precedes the quorum rule, so that a corrected
/// template can repair a cluster that lost its quorum because of the previous template.
/// </summary>
internal static class StuckPodRule
{
    private static readonly TimeSpan ClaimCreationTimeout = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Deletes an unscheduled pod whose PVC no longer exists. The pod would otherwise stay pending forever, because the StatefulSet
    /// controller creates a PVC only when it creates a pod.
    /// </summary>
    public static Step? DeletePodWithoutClaim(ClusterView view)
    {
        var stuck = view.Slots.FirstOrDefault(slot =>
            slot is { Volume: null, Pod: { Node: null, Ready: false, Terminating: false } pod }
            && view.Now - pod.CreatedAt > ClaimCreationTimeout);
        return stuck is null ? null : new Step.DeletePod($"the PVC of {stuck.Name} was deleted", stuck.Name, stuck.Pod!.Uid);
    }

    /// <summary>Replaces a pod left over from an earlier cluster with the same name. The new pod uses the same volume.</summary>
    public static Step? DeletePodOfEarlierCluster(ClusterView view)
    {
        var earlier = view.Slots.LastOrDefault(slot =>
            slot.Pod is { Terminating: false, IsRestoringFiles: false, ClusterUid: { } uid } && uid != view.Desired.Uid);
        return earlier is null
            ? null
            : new Step.DeletePod($"{earlier.Name} belongs to an earlier cluster with this name", earlier.Name, earlier.Pod!.Uid);
    }

    /// <summary>Replaces one pod that is stuck with an outdated template, if no other pod is starting or terminating.</summary>
    public static Step? ReplaceOutdatedPod(ClusterView view)
    {
        // Skip removed members, because they cannot start with any template.
        var stuck = view.Slots.LastOrDefault(slot => view.Release.MayRepair(slot) && !view.HasStaleVolume(slot)
            && !AwaitsReplacement(view, slot) && IsStuck(view, slot) && !RestartGuard.WouldLoseData(view, slot));
        if (stuck is null)
            return null;
        return FindPodInTransition(view) is { } other
            ? new Step.Wait(
                $"{stuck.Name} needs the current template, but {other.Name} must start with it first", RequeueIntervals.Short)
            : new Step.DeletePod(
                $"replacing {stuck.Name} ({stuck.Pod!.Problem ?? "not ready"}) with the current template", stuck.Name, stuck.Pod!.Uid);
    }

    /// <summary>A member that was damaged before an upgrade must not become its canary, or the new image would get the blame.</summary>
    private static bool AwaitsReplacement(ClusterView view, MemberSlot slot) =>
        slot is { IsVoter: true, Pod: { ExitCode: DamagedMemberRule.DataDamaged } pod } && pod.Image == view.Status.CurrentImage
        && pod.Image != view.Release.Template.Spec.Containers[0].Image && view.CanRemove(slot);

    private static bool IsStuck(ClusterView view, MemberSlot slot)
    {
        if (slot is not { IsReady: false, HasDamagedStore: false, Pod: { Terminating: false, IsRestoringFiles: false } pod })
            return false;
        if (slot.AwaitsIdentity)
            return true;
        var isOverdue = view.Now - (pod.ReadyChangedAt ?? pod.CreatedAt) > MemberSlot.StartTimeout;
        if (CatchUp.IsAdvancing(view, slot))
            return false;

        // A member that follows the leader counts towards the quorum, even if its pod is not ready. With one or two voters, any restart
        // interrupts the quorum, so waiting would not help.
        return slot.FollowsLeader
            ? isOverdue && (view.VoterCount is 1 or 2 || FollowingVotersWithout(view, slot) >= Quorum.Size(view.VoterCount))
            : isOverdue || pod.Problem is not null;
    }

    private static int FollowingVotersWithout(ClusterView view, MemberSlot excluded) => view.Slots.Count(
        slot => slot is { IsVoter: true, FollowsLeader: true, Pod.Terminating: false } && slot.Ordinal != excluded.Ordinal);

    /// <summary>
    /// Returns a slot whose pod is missing, terminating, or starting with the current template. The operator waits for that pod to find out
    /// whether the template works. Pods that have no usable node or have damaged data are ignored, because their failure is unrelated to
    /// the template.
    /// </summary>
    private static MemberSlot? FindPodInTransition(ClusterView view) =>
        view.Slots.FirstOrDefault(slot => CanStart(view, slot) && slot.Pod switch
        {
            null => slot.Ordinal < view.StatefulSetReplicas,
            { DeletionTimestamp: { } deletion } => view.Now < deletion + MemberSlot.StartTimeout,
            { Ready: true } => false,
            { Problem: "Unschedulable" } or { NodeLost: true } or { ExitCode: DamagedMemberRule.DataDamaged } => false,
            _ => slot.Pod.TemplateHash == TemplateHash.Of(view.Release.Template) && slot.Probe is MemberProbe.Unreachable,
        });

    /// <summary>
    /// Whether the slot's pod can become ready. A removed member's pod never becomes ready, because the member exits as soon as it learns
    /// of its removal.
    /// </summary>
    private static bool CanStart(ClusterView view, MemberSlot slot) =>
        !view.HasStaleVolume(slot) && (slot.Member is not null || slot.Ordinal < view.Size);
}
