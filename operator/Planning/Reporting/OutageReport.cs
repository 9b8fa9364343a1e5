// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Planning.Observation;
using Raft.Operator.Planning.Recovery;
using Raft.Operator.Planning.Rules;

namespace Raft.Operator.Planning.Reporting;

/// <summary>Recognizes outages that look like a lost quorum, but for which a recovery would be the wrong remedy.</summary>
internal static class OutageReport
{
    /// <summary>Returns why the operator cannot determine whether there is a quorum, or null if it can.</summary>
    public static Finding? FindObstacle(ClusterView view)
    {
        if (AuthorizationRule.FindMissingRole(view) is { } denied)
            return new Finding(null, denied.Reason, denied.Message);

        // A pod is ready only while its member follows a leader.
        return view is { Bootstrapped: true, Observation.Members: MemberList.Unknown unknown }
            && IsQuorum(view, slot => slot is { Pod: { Ready: true, Terminating: false }, Probe: MemberProbe.Unreachable })
                ? new Finding(
                    null, "CannotObserve",
                    $"most pods are ready, but the operator cannot reach them ({unknown.Reason}); check the network policies between "
                    + "the operator and the members, and the operator's client certificate")
                : null;
    }

    /// <summary>Whether the quorum returns as soon as pods with intact data can run.</summary>
    public static bool IsCausedByPods(ClusterView view) =>
        view.Slots.Any(CannotRun) && IsQuorum(view, slot => slot.Identity?.Status is not null || CannotRun(slot));

    private static bool CannotRun(MemberSlot slot) =>
        slot is { Trouble: not null, Volume: { MemberId: not null, Loss: null, Terminating: false } }
        && (slot.Pod is null || slot.Trouble == PodTrouble.FullVolume || (slot.Warning is null && slot.Pod is
        {
            Node: not null, Terminating: false, ExitCode: not (DamagedMemberRule.DataDamaged or DamagedMemberRule.Failed),
        }));

    /// <summary>Whether a majority of the last known voters meets a condition.</summary>
    public static bool IsQuorum(ClusterView view, Func<MemberSlot, bool> counts)
    {
        var known = (view.Status.Members ?? []).Where(member => member is { Id: not null, Learner: not true }).ToList();
        var voters = known.Count > 0 ? known.ConvertAll(member => view.FindSlot(member.Ordinal)) : [.. view.Slots];
        return voters.OfType<MemberSlot>().Count(counts) >= Quorum.Size(voters.Count);
    }
}
