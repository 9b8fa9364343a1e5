// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;
using Raft.Operator.Api;
using Raft.Operator.Planning.Reporting;

namespace Raft.Operator.Planning.Tests.Emergencies;

/// <summary>Spoils the advice in one way at a time, to confirm that the enumeration of emergencies notices it.</summary>
public sealed class WrongAdviceTests
{
    private const string SickAndCrashed = "SlowDisk CannotStart Healthy";
    private const string TwoDamaged = "DamagedStore DamagedStore Healthy";

    [Fact]
    public void A_replacement_that_would_never_happen_fails() => AssertFails(
        SickAndCrashed, "a listed replacement has not happened",
        Listing(action => action with { Kind = ActionKinds.ReplaceMember, Command = $"kubectl raft replace -n space {action.Member}" }));

    [Fact]
    public void A_remedy_with_an_unlisted_replacement_fails() => AssertFails(
        SickAndCrashed, "advises an unlisted command",
        Printing(problem => problem with { Remedy = "to move the member, use `kubectl raft replace`" }));

    [Fact]
    public void A_remedy_that_deletes_everything_fails() =>
        AssertFails(SickAndCrashed, "without a warning", Printing(problem => problem with { Remedy = "delete all pods and PVCs" }));

    [Fact]
    public void A_wrong_runbook_fails() =>
        AssertFails(TwoDamaged, "RaftNoSpace lacks SeveralDamaged", Printing(problem => problem with { Runbook = "RaftNoSpace" }));

    [Fact]
    public void A_wrong_member_fails() => AssertFails(
        SickAndCrashed, "store-2 needs no repair",
        Listing(action => action with { Member = "store-2", Command = "kubectl describe pod -n space store-2" }));

    [Fact]
    public void A_wrong_command_fails() => AssertFails(
        "CannotStart Healthy Healthy", "unknown command",
        Listing(action => action with { Kind = ActionKinds.ReplaceMember, Command = $"kubectl raft restart -n space {action.Member}" }));

    [Fact]
    public void A_recovery_that_hides_its_loss_fails() => AssertFails(
        "VolumeLost VolumeLost TooSlow", "lost without a warning", Listing(action => action with { CanLoseWrites = false }));

    [Fact]
    public void A_recovery_from_the_worst_survivor_fails() => AssertFails(
        "VolumeLost VolumeLost VolumeLost Healthy TooSlow", "has lost writes that an intact member had",
        emergency => emergency.Simulation.Rules = ImmutableArray.CreateRange(
            Planner.Rules, rule => rule.Name == "quorum recovery" ? rule with { Decide = view => rule.Decide(HideLog(view, 3)) } : rule));

    /// <summary>Makes a member's log look like the oldest one.</summary>
    private static ClusterView HideLog(ClusterView view, int ordinal)
    {
        if (view.FindSlot(ordinal) is not { Identity: { Status: { } report } identity } slot)
            return view;
        var probes = view.Observation.Probes.SetItem(slot.Name, identity with { Status = report with { LastLogTerm = 1 } });
        return new(view.Desired, view.Observation with { Probes = probes }, view.Now);
    }

    private static Action<EmergencyRun> Listing(Func<ClusterAction, ClusterAction> spoil) =>
        emergency => emergency.Simulation.Distort = status => status.Actions = status.Actions?.Select(spoil).ToList();

    private static Action<EmergencyRun> Printing(Func<ProblemSummary, ProblemSummary> spoil) =>
        emergency => emergency.FindProblems = status => Remedies.FindProblems(status).Select(spoil);

    private static void AssertFails(string names, string cause, Action<EmergencyRun> spoil)
    {
        List<MemberFault> faults = [.. names.Split(' ').Select(MemberFault.Named)];
        new EmergencyRun(faults.Count, seed: 0).Run(faults, leader: 1);

        var spoiled = new EmergencyRun(faults.Count, seed: 0);
        spoil(spoiled);

        Assert.Contains(cause, Assert.Throws<InvalidOperationException>(() => spoiled.Run(faults, leader: 1)).Message);
    }
}
