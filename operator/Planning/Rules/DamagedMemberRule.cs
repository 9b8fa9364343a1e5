// SPDX-License-Identifier: Apache-2.0

namespace Raft.Operator.Planning.Rules;

/// <summary>
/// Replaces a member if its data is damaged or a user requests it. The operator retains the volume and removes the member. LostVolumeRule
/// then deletes the PVC and the pod, and a new member replicates the data from the leader.
/// </summary>
/// <remarks>
/// If several members are damaged, the operator leaves the decision to a user. Such failures usually have a common cause, such as a
/// software bug, that could also affect the remaining members.
/// </remarks>
internal static class DamagedMemberRule
{
    /// <summary>The server's exit code for damaged data.</summary>
    public const int DataDamaged = 74;

    /// <summary>The server's exit code for a disk failure or an invariant violation. The data may still be intact.</summary>
    private const int Failed = 70;

    /// <summary>Minimum number of restarts before the data is considered damaged, because read errors can be transient.</summary>
    private const int RestartsMin = 2;

    /// <summary>
    /// How long a pod must be unready before its data is considered damaged. The restart count alone is not enough, because it includes
    /// earlier failures. This duration covers three kubelet restarts, with backoffs of 0, 10 and 20 seconds.
    /// </summary>
    private static readonly TimeSpan FailureTime = TimeSpan.FromSeconds(30);

    public static Step? Decide(ClusterView view)
    {
        var damaged = view.Slots.Where(slot => slot.IsVoter && FindDamage(view, slot) is not null).ToList();
        if (view.Slots.FirstOrDefault(slot => slot is { IsVoter: true, Pod.ReplacementRequested: true }) is { } requested)
            return Replace(view, requested, "a user has requested its replacement");
        return damaged switch
        {
            [] => null,
            [var member] => Replace(view, member, FindDamage(view, member)!),
            _ => new Step.Wait(
                $"several members have damaged data; annotate the pod to replace with {Labels.Replace}=true: {Describe(view)}",
                RequeueIntervals.Long),
        };
    }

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

    /// <summary>Returns why a member's data is considered damaged, or null if the data appears intact.</summary>
    public static string? FindDamage(ClusterView view, MemberSlot slot)
    {
        if (slot.Member is not { } member)
            return null;
        if (view.CorruptMembers.Contains(member.Id))
            return "the corruption check found different data";
        if (slot.Pod is not { Ready: false, Terminating: false, Problem: not null, Restarts: >= RestartsMin } pod
            || view.Now - (pod.ReadyChangedAt ?? pod.CreatedAt) < FailureTime)
            return null;
        var otherVoters = view.VoterCount - (slot.IsVoter ? 1 : 0);
        return pod.ExitCode switch
        {
            DataDamaged => "its data is damaged",
            Failed when view.HealthyVotersWithout(slot) == otherVoters => "it cannot start because of a failed disk or invalid data",
            // Other exit codes may be unrelated to the volume, for example if a certificate has expired.
            _ => null,
        };
    }

    private static Step Replace(ClusterView view, MemberSlot member, string reason)
    {
        if (!view.CanRemove(member))
        {
            return new Step.Wait(
                $"{member.Name} must be replaced ({reason}), but too few other members are healthy", RequeueIntervals.Short);
        }

        if (member.IsLeader)
        {
            return TransferTarget.Select(view, mustBeUpdated: false) is { } target
                ? new Step.MoveLeader(
                    $"transferring leadership from {member.Name}, which will be replaced, to {target.Name}",
                    member.Name, target.Member!.Id, target.Name)
                : new Step.Wait(
                    $"{member.Name} must be replaced ({reason}), but no other member can take over as leader", RequeueIntervals.Short);
        }

        return member.Volume is { Retained: false, Terminating: false } volume && view.Desired.Cluster.Spec.Recovery.KeepLostVolumes
            ? new Step.RetainVolume($"keeping the volume of {member.Name} for analysis: {reason}", volume.Name, volume.Uid)
            : new Step.RemoveMember($"replacing {member.Name}: {reason}", member.Name, member.Member!.Id);
    }
}
