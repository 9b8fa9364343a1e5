// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Planning.Recovery;
using Raft.Operator.Planning.Rules;

namespace Raft.Operator.Planning.Reporting;

/// <summary>
/// Recognizes damage that only a person may repair, because the repair could discard the last good copy. Each message has the next
/// command, and says before it what that command can lose.
/// </summary>
internal static class EmergencyReport
{
    public const string SeveralDamaged = "SeveralDamaged";
    public const string NoIntactMember = "NoIntactMember";
    public const string DataDiffers = "DataDiffers";

    /// <summary>Separates the damaged members in a message from the other unhealthy ones.</summary>
    public const string OthersPreface = " Other members need a repair too: ";

    /// <summary>Returns the condition RepairBlocked, or null if the operator needs no such decision.</summary>
    public static Finding? Create(ClusterView view)
    {
        if (view.IsParked)
        {
            const string Next = "No member had intact data when the cluster was parked. Continue with the guide \"Salvage data if no "
                + "member starts\", which can lose the latest writes.";
            var earlier = Finding.Read(view.Status.Conditions, ConditionTypes.RepairBlocked);
            return earlier is { Reason: NoIntactMember } ? earlier with { Message = Next } : null;
        }

        if (!view.Bootstrapped || Dependencies.IsRecovering(view))
            return null;
        if (view.CorruptMembers.Contains(null))
            return new(true, DataDiffers, DescribeComparison(view));

        var voters = new QuorumAssessment(view).Voters.ToList();
        if (voters.Exists(voter => voter.Damage is not null) && voters.TrueForAll(voter => (voter.Damage ?? voter.Loss) is not null))
            return new(true, NoIntactMember, DescribeSalvage(view, voters));
        return view.HasQuorum && DamagedMemberRule.FindDamagedVoters(view) is [_, _, ..] damaged
            ? new(true, SeveralDamaged, DescribeChoice(view, damaged))
            : null;
    }

    public static string ReplaceCommand(ClusterNames names, string member) => $"`kubectl raft replace -n {names.Namespace} {member}`";

    /// <summary>Returns a sentence about the members that are not damaged, but need a repair of their own. It may be empty.</summary>
    public static string DescribeOthers(ClusterView view)
    {
        var others =
            from slot in view.Slots
            where slot.Ordinal < view.Replicas || slot.Member is not null
            where DamagedMemberRule.FindDamage(view, slot) is null && slot.Pod?.ExitCode != DamagedMemberRule.DataDamaged
            where (slot.Trouble ?? slot.Ailment?.Description ?? LostPodRule.DescribeOutage(view, slot)) is not null
            select $"{slot.Name}: {HealthRule.Explain(view, slot)}";
        return string.Join("; ", others) is { Length: > 0 } list ? $"{OthersPreface}{list}." : "";
    }

    private static string DescribeComparison(ClusterView view) =>
        "The members have different data, and no majority agrees, so the cluster rejects writes until you choose the correct data."
        + $"{DescribeOthers(view)} Your choice discards the data of the other members. Compare the hashes of all members: `kubectl raft "
        + $"ctl -n {view.Desired.Names.Namespace} {view.Desired.Names.Cluster} --member {view.Leader!.Name} -- endpoint hashkv "
        + "--command-timeout=1h`";

    private static string DescribeSalvage(ClusterView view, List<AssessedMember> voters)
    {
        var causes = voters.Select(voter => $"{voter.Name}: {voter.Damage ?? voter.Loss}");
        return $"No member has intact data ({string.Join("; ", causes)}). Do not delete a pod or a volume. Salvage the volumes into a new "
            + "cluster, which can lose the latest writes. Begin by stopping the members cleanly: `kubectl patch -n "
            + $"{view.Desired.Names.Namespace} raftcluster {view.Desired.Names.Cluster} --type=merge -p "
            + "'{\"spec\":{\"hibernated\":true}}'`";
    }

    private static string DescribeChoice(ClusterView view, List<MemberSlot> damaged)
    {
        var commands = damaged.Where(slot => DamagedMemberRule.CanReplace(view, slot))
            .Select(slot => ReplaceCommand(view.Desired.Names, slot.Name)).ToList();
        var next = commands.Count == 0
            ? "No damaged member can be replaced until more intact ones are healthy."
            : $"Compare their logs, and replace one. It then copies the data of {view.Leader!.Name}, and no acknowledged write is lost: "
                + string.Join(" or ", commands);
        return $"Several members have damaged data, which may have a common cause ({DamagedMemberRule.Describe(view)}). Do not restart "
            + $"those that are running, because the cluster may need their votes.{DescribeOthers(view)} {next}";
    }
}
