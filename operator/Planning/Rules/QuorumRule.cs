// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Rules;

/// <summary>Waits until the cluster has a quorum, which all later rules require.</summary>
internal static class QuorumRule
{
    public static Step? Decide(ClusterView view) =>
        FindProblem(view) is { } problem ? new Step.Wait(problem, RequeueIntervals.Short) : null;

    /// <summary>Describes the members whose nodes are down, or returns null if there are none.</summary>
    public static string? DescribeOutages(ClusterView view) => view.Observation.Outages.IsEmpty ? null : string.Join("; ",
        from slot in view.Slots
        let outage = LostPodRule.DescribeOutage(view, slot)
        where outage is not null
        select $"{slot.Name}: {outage}");

    /// <summary>Returns the reason the cluster has no quorum, or null if it has one.</summary>
    public static string? FindProblem(ClusterView view)
    {
        if (view.Observation.Members is MemberList.Unknown unknown)
        {
            // The first of these members may be beyond repair, so the message names all of them.
            var causes = view.Slots.Select(slot => LostPodRule.DescribeOutage(view, slot) is { } outage ? $"{slot.Name}: {outage}"
                : slot.Trouble is { } trouble ? $"{slot.Name} is not running: {trouble}"
                : null);
            return string.Join("; ", causes.OfType<string>()) is [_, ..] all ? all : $"the member list is unavailable: {unknown.Reason}";
        }

        if (view.Leader is null)
            return "there is no leader";
        if (view.CorruptMembers.Contains(null))
        {
            return "the members have different data, but the corruption check could not identify the corrupt one: find it with "
                + "etcdctl endpoint hashkv --cluster, and follow the RaftDataCorrupt runbook";
        }

        return view.HasQuorum
            ? null
            : $"{view.HealthyVoters} of {view.VoterCount} voters are healthy, but a quorum needs {Quorum.Size(view.VoterCount)}";
    }
}
