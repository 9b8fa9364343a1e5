// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Rules;

/// <summary>
/// Initializes and promotes a pending learner, or removes it, before another membership change begins. The rule finds the learner in the
/// member list, so it also handles a learner that was added just before an operator crash.
/// </summary>
internal static class LearnerRule
{
    public static Step? Decide(ClusterView view)
    {
        if (view.Members.FirstOrDefault(member => member.IsLearner) is not { } learner)
            return null;
        var slot = view.Slots.FirstOrDefault(slot => slot.Member?.Id == learner.Id);
        if (slot is null || slot.Ordinal >= view.Size)
            return Remove(learner, slot, "is no longer needed");
        if (DamagedMemberRule.FindDamage(view, slot) is { } damage)
            return Remove(learner, slot, $"cannot be used: {damage}");
        if (slot is { Pod: { ReplacementRequested: true, Terminating: false }, AwaitsIdentity: false })
            return Remove(learner, slot, "is being replaced at a user's request");
        if (view.Move.MustLeave(slot))
            return Remove(learner, slot, "is on a volume that must be replaced");
        if (slot.AwaitsIdentity)
        {
            // The learner has lost its volume if it has started before, or if its PVC is not marked as joining.
            return learner.Started || slot.Volume is { Joining: false }
                ? Remove(learner, slot, "has lost its volume")
                : Initialize(view, slot, learner);
        }

        if (slot.Identity is not { } identity)
        {
            var problem = LostPodRule.DescribeOutage(view, slot)
                ?? slot.Trouble ?? (slot.Probe as MemberProbe.Unreachable)?.Reason ?? "its pod is being deleted";
            return LostPodRule.IsLost(view, slot)
                ? Remove(learner, slot, "was on a lost node")
                : new Step.Wait($"learner {slot.Name} is not responding: {problem}", RequeueIntervals.Short);
        }

        if (identity.MemberId != learner.Id || identity.ClusterId != view.ClusterId)
        {
            return LostVolumeRule.DeleteStaleVolume(view) ?? new Step.Wait(
                $"the volume of {slot.Name} belongs to member {identity.MemberId} of cluster {identity.ClusterId}, "
                + $"not to learner {learner.Id}",
                RequeueIntervals.Long);
        }

        return slot is { Healthy: true, CaughtUp: true }
            ? new Step.PromoteLearner($"promoting learner {slot.Name}, which has caught up", slot.Name, learner.Id)
            : new Step.Wait(
                $"learner {slot.Name} is catching up{(CatchUp.Describe(view, slot) is { } rest ? $": {rest}" : "")}",
                RequeueIntervals.Short);
    }

    private static Step Initialize(ClusterView view, MemberSlot slot, ListedMember learner) =>
        slot is { Volume: { Terminating: false } volume, Pod: { } pod }
            ? new Step.InitializeMember(
                $"initializing {slot.Name} as member {learner.Id}",
                slot.Name, pod.Uid, volume.Name, volume.Uid, view.ClusterId!.Value, learner.Id, FormNewCluster: false)
            : new Step.Wait($"{slot.Name} has no PVC yet", RequeueIntervals.Short);

    private static Step.RemoveMember Remove(ListedMember learner, MemberSlot? slot, string reason)
    {
        var name = learner.Started ? learner.Name : slot?.Name ?? learner.Id.ToString();
        return new Step.RemoveMember($"learner {name} {reason}", name, learner.Id);
    }
}
