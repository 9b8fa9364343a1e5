// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;
using Raft.Operator.Planning.Observation;
using Raft.Operator.Planning.Tests.Simulated;

namespace Raft.Operator.Planning.Tests.Histories;

/// <summary>Takes away one safeguard that operator 0.7.0 lacks at a time, to confirm that the histories notice it.</summary>
public sealed class WrongRulesTests
{
    [Fact]
    public void Deleting_the_pods_of_a_file_restore_fails() => AssertFails(
        HistoryTests.FileRestore, "deletes a pod that waits for its files",
        Seeing(seen => seen with { Pods = ImmutableArray.CreateRange(seen.Pods, pod => pod with { IsRestoringFiles = false }) }));

    [Fact]
    public void Forming_a_cluster_on_emptied_volumes_fails() => AssertFails(
        ["install db", "restore the namespace without files"], "forms on the PVCs of another cluster",
        Without(step => step.Reason.Contains("no volume has any data", StringComparison.Ordinal)));

    [Fact]
    public void Leaving_the_loser_of_a_failback_unmarked_fails() => AssertFails(
        HistoryTests.RestoreAfterForcedFailback, "has started the superseded dr", Without(step => step is StandbyStep.MarkReplaced));

    [Fact]
    public void Keeping_an_approval_only_on_the_RaftCluster_fails()
    {
        var spoil = Without(step => step is Step.UpdateClaimMetadata update && update.Change.Annotations.ContainsKey(Labels.ApproveStart));

        AssertFails(HistoryTests.ReusedName, "db needs an approval", spoil);
        AssertFails(HistoryTests.RemovedApproval, "db needs an approval", spoil);
    }

    [Fact]
    public void Taking_a_namesake_for_the_source_fails() => AssertFails(
        HistoryTests.RemoteNamesake, "db needs an approval",
        Seeing(seen => seen with { Neighbors = seen.Neighbors.RemoveAll(neighbor => !neighbor.ListReplaced().Any()) }));

    private static Action<OperatorSimulation> Without(Func<Step, bool> isOmitted) => run => run.Rules = ImmutableArray.CreateRange(
        Planner.Rules, rule => rule with { Decide = view => rule.Decide(view) is { } step && !isOmitted(step) ? step : null });

    private static Action<OperatorSimulation> Seeing(Func<ClusterObservation, ClusterObservation> hide) => run => run.Hide = hide;

    private static void AssertFails(string[] moves, string cause, Action<OperatorSimulation> spoil)
    {
        var history = new HistoryRun(seed: 0);
        foreach (var one in history.Clusters.All)
            spoil(one.Run);

        Assert.Contains(cause, Assert.Throws<InvalidOperationException>(() => history.Make(moves)).Message);
    }
}
