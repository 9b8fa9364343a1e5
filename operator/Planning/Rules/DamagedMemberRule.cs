// SPDX-License-Identifier: Apache-2.0

namespace Raft.Operator.Planning.Rules;

/// <summary>
/// Replaces a member if its data is damaged or a user requests its replacement. The operator retains the volume and removes the member.
/// LostVolumeRule then deletes the PVC and the pod, and a new member replicates the data from the leader.
/// </summary>
/// <remarks>
/// If several members are damaged, the operator leaves the decision to a user. Such failures usually have a common cause, such as a
/// software bug, that could also affect the remaining members.
/// </remarks>
internal static class DamagedMemberRule
{
    /// <summary>The server's exit code for damaged data.</summary>
    public const int DataDamaged = Observation.PodTrouble.DataDamaged;

    /// <summary>The server's exit code for a disk failure or an invariant violation. The data may still be intact.</summary>
    public const int Failed = 70;

    /// <summary>How long a pod must be unready before its data is considered damaged, because read errors can be transient.</summary>
    private static readonly TimeSpan FailureTime = TimeSpan.FromSeconds(30);

    public static Step? Decide(ClusterView view)
    {
        var damaged = FindDamagedVoters(view);
        var due = damaged is [var only] && !StaysForNow(view, only) ? damaged : damaged.FindAll(IsRequested);
        if (due.Find(slot => CanReplace(view, slot)) is { } member)
            return Replace(view, member, FindDamage(view, member)!);
        return SelectRequest(view) is { } requested ? Replace(view, requested, "a user has requested its replacement") : null;
    }

    /// <summary>Holds back voluntary changes. It follows the other repairs, which can make the replacement possible.</summary>
    public static Step? Wait(ClusterView view) => FindDamagedVoters(view) switch
    {
        [] => null,
        [var only] => new Step.Wait($"{only.Name} must be replaced ({FindDamage(view, only)}), but " + only switch
        {
            { IsLeader: true } => "no other member can take over as leader",
            _ when view.CanRemove(only) => "it is still running",
            _ => "too few other members are healthy",
        }, RequeueIntervals.Short),
        _ => new Step.Wait($"several members have damaged data, so a user must choose the repair: {Describe(view)}", RequeueIntervals.Long),
    };

    /// <summary>
    /// Transfers leadership away from a member that must be replaced. The transfer must happen before a learner is added, because new
    /// members copy the leader's data.
    /// </summary>
    public static Step? TransferLeadership(ClusterView view) =>
        view.Leader is { } leader && (IsRequested(leader) || (FindDamage(view, leader) is not null && Dependencies.HasNoLearner(view)))
        && FindNextLeader(view, leader) is { } target
            ? MoveLeader(leader, target)
            : null;

    public static List<MemberSlot> FindDamagedVoters(ClusterView view) =>
        [.. view.Slots.Where(slot => slot.IsVoter && FindDamage(view, slot) is not null)];

    public static bool CanReplace(ClusterView view, MemberSlot slot) => !slot.IsLeader && view.CanRemove(slot);

    /// <summary>Whether a request to replace an unhealthy voter would succeed without any other repair.</summary>
    public static bool AcceptsRequest(ClusterView view, MemberSlot slot) =>
        slot is { IsVoter: true, Pod: not null } && view.CanRemove(slot)
        && (!slot.IsLeader || FindNextLeader(view, slot) is not null)
        && !view.Slots.Any(other => other.Member is { IsLearner: true } && HealthRule.HasKnownFault(view, other));

    /// <summary>Returns a description of all damaged members, or null if there are none.</summary>
    public static string? Describe(ClusterView view)
    {
        var damaged = view.Slots
            .Select(slot => (slot.Name, Damage: FindDamage(view, slot)))
            .Where(member => member.Damage is not null)
            .Select(member => $"{member.Name}: {member.Damage}");
        return string.Join("; ", damaged) is { Length: > 0 } description ? description : null;
    }

    /// <summary>Disarms the CORRUPT alarm after the corrupt member has been removed. Until then, the cluster rejects all writes.</summary>
    public static Step? DisarmAlarm(ClusterView view) =>
        view.CorruptMembers.FirstOrDefault(corrupt => corrupt is { } id && view.Members.All(member => member.Id != id)) is { } removed
            ? new Step.DisarmCorruptAlarm($"corrupt member {removed} has been removed")
            : null;

    /// <summary>Returns the reason a member's data is considered damaged, or null if the data appears intact.</summary>
    public static string? FindDamage(ClusterView view, MemberSlot slot)
    {
        if (slot.Member is not { } member)
            return null;
        if (view.CorruptMembers.Contains(member.Id))
            return "the corruption check found different data";
        if (slot.Verdict == CanaryVerdict.Outvoted)
            return "the verification of the upgrade found different data";
        return FindPersistentExitCode(view, slot) switch
        {
            // The new image may be at fault. After a rollback, the previous image shows whether the data is intact.
            _ when UpgradeRule.IsCanary(view, slot) => null,
            _ when slot.HasDamagedStore => slot.Ailment!.Description,
            DataDamaged => "its data is damaged",
            Failed when IsVolumeAtFault(view, slot) => "it cannot start because of a failed disk or invalid data",
            // Other exit codes may be unrelated to the volume, for example if a certificate has expired.
            _ => null,
        };
    }

    /// <summary>Returns the code with which the server keeps exiting, or null if the failure may be transient.</summary>
    public static int? FindPersistentExitCode(ClusterView view, MemberSlot slot) =>
        slot.Pod is { Ready: false, Terminating: false, Problem: not null } pod
        && view.Now - (pod.ReadyChangedAt ?? pod.CreatedAt) >= FailureTime && FailureHistory.IsRepeated(view, pod)
            ? pod.ExitCode
            : null;

    /// <summary>
    /// Whether the volume is the likely cause of a failure. If a learner fails on its new volume, or no healthy pod uses the same template,
    /// the image may be at fault instead, in which case every replacement would also fail.
    /// </summary>
    private static bool IsVolumeAtFault(ClusterView view, MemberSlot slot) =>
        slot.IsVoter && view.HealthyVotersWithout(slot) == view.VoterCount - 1
        && view.Slots.Any(other => other.Healthy && other.Pod!.TemplateHash == slot.Pod!.TemplateHash);

    /// <summary>
    /// A running member keeps its vote until the missing members have been added. If the others have a quorum, it exits by itself, and
    /// its next start shows whether the damage lasts.
    /// </summary>
    private static bool StaysForNow(ClusterView view, MemberSlot slot) =>
        slot is { HasDamagedStore: true, Votes: true } && (view.VoterCount < view.Size || view.CanRestart(slot));

    /// <summary>A member that a user has marked may have wrong data, so it takes over only from a damaged leader.</summary>
    private static MemberSlot? FindNextLeader(ClusterView view, MemberSlot leader) =>
        TransferTarget.Select(view, mustBeUpdated: false) is { } target && !(IsRequested(target) && FindDamage(view, leader) is null)
            ? target
            : null;

    private static bool IsRequested(MemberSlot slot) => slot is { IsVoter: true, Pod.ReplacementRequested: true };

    /// <summary>
    /// Selects the next member that a user has marked for replacement. A healthy member is removed only when all desired members are
    /// healthy voters. Until then, the request is skipped, so that later rules can finish the previous replacement.
    /// </summary>
    private static MemberSlot? SelectRequest(ClusterView view) => view.Slots.FirstOrDefault(
        slot => IsRequested(slot) && CanReplace(view, slot) && ((view.IsComplete && view.PodRejection is null) || !slot.Healthy));

    private static Step.MoveLeader MoveLeader(MemberSlot leader, MemberSlot target) => new(
        $"transferring leadership from {leader.Name}, which will be replaced, to {target.Name}",
        leader.Name, target.Member!.Id, target.Name);

    private static Step Replace(ClusterView view, MemberSlot member, string reason) =>
        member.Volume is { Retained: false, Terminating: false } volume && view.Desired.Cluster.Spec.Recovery.KeepLostVolumes
            ? new Step.RetainVolume($"keeping the volume of {member.Name} for analysis: {reason}", volume.Name, volume.Uid)
            : new Step.RemoveMember($"replacing {member.Name}: {reason}", member.Name, member.Member!.Id);
}
