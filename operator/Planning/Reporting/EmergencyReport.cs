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

    /// <summary>Returns the condition RepairBlocked, or null if the operator needs no such decision.</summary>
    public static Finding? Create(ClusterView view)
    {
        var earlier = Finding.Read(view.Status.Conditions, ConditionTypes.RepairBlocked);
        if (view.IsParked)
            return earlier?.Reason == NoIntactMember ? ContinueSalvage() : null;
        if (!view.Bootstrapped || Dependencies.IsRecovering(view))
            return null;
        if (view.CorruptMembers.Contains(null))
            return OfferComparison(view);

        var voters = new QuorumAssessment(view).Voters.ToList();
        if (voters.Exists(voter => voter.Damage is not null) && voters.TrueForAll(voter => (voter.Damage ?? voter.Loss) is not null))
            return OfferSalvage(view, voters);
        return view.HasQuorum && DamagedMemberRule.FindDamagedVoters(view) is [_, _, ..] damaged ? OfferChoice(view, damaged) : null;
    }

    private static Finding OfferComparison(ClusterView view)
    {
        var repairs = MemberActions.ListRepairs(view).ToList();
        var choice = new ClusterAction
        {
            Kind = ActionKinds.ChooseData,
            CanLoseWrites = true,
            Description = "Your choice discards the data of the other members. Compare the hashes of all members",
            Command = UserCommands.CompareHashes(view.Desired.Names, view.Leader!.Name),
        };

        // A faulty member can neither be compared nor lead the others.
        var order = repairs.Count == 0 ? "" : " If you can, repair them first, because they may have the only correct data.";
        var message = "The members have different data, and no majority agrees, so the cluster rejects writes until you choose the correct "
            + $"data.{MemberActions.DescribeOthers(repairs)}{order} {choice.Description}: `{choice.Command}`";
        return new(true, DataDiffers, message) { Actions = repairs.Count == 0 ? [choice] : repairs };
    }

    private static Finding OfferSalvage(ClusterView view, List<AssessedMember> voters)
    {
        var causes = voters.Select(voter => $"{voter.Name}: {voter.Damage ?? voter.Loss}");
        var salvage = new ClusterAction
        {
            Kind = ActionKinds.Salvage,
            CanLoseWrites = true,
            Description = "Salvage the volumes into a new cluster, which can lose the latest writes. Begin by stopping the members cleanly",
            Command = UserCommands.Park(view.Desired.Names),
        };
        var message = $"No member has intact data ({string.Join("; ", causes)}). Do not delete a pod or a volume. "
            + $"{salvage.Description}: `{salvage.Command}`";
        return new(true, NoIntactMember, message) { Actions = [salvage] };
    }

    private static Finding ContinueSalvage()
    {
        var salvage = new ClusterAction
        {
            Kind = ActionKinds.Salvage,
            CanLoseWrites = true,
            Description = "Continue with the guide \"Salvage data if no member starts\", which can lose the latest writes",
        };
        var message = $"No member had intact data when the cluster was parked. {salvage.Description}.";
        return new(true, NoIntactMember, message) { Actions = [salvage] };
    }

    private static Finding OfferChoice(ClusterView view, List<MemberSlot> damaged)
    {
        var repairs = MemberActions.ListRepairs(view).ToList();
        var replacements = MemberActions.ListReplacements(view, damaged).ToList();
        var next = replacements.Count == 0
            ? "No damaged member can be replaced until more intact ones are healthy."
            : $"Compare their logs, and replace one. It then copies the data of {view.Leader!.Name}, and no acknowledged write is lost: "
                + string.Join(" or ", replacements.Select(replacement => $"`{replacement.Command}`"));
        var message = $"Several members have damaged data, which may have a common cause ({DamagedMemberRule.Describe(view)}). Do not "
            + $"restart those that are running, because the cluster may need their votes.{MemberActions.DescribeOthers(repairs)} {next}";
        return new(true, SeveralDamaged, message) { Actions = [.. repairs, .. replacements] };
    }
}
