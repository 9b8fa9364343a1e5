// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using static Raft.Operator.Planning.Tests.Simulated.Enumeration;

namespace Raft.Operator.Planning.Tests.Emergencies;

/// <summary>Enumerates the faults of all members. <see cref="EmergencyRun"/> has the promise that each combination must keep.</summary>
[Trait("Cases", "scaled")]
[Trait("Duration", "slow")]
public sealed class EmergencyTests
{
    private static readonly MemberFault[][] Kinds = [.. MemberFault.All.GroupBy(fault => fault.Kind).Select(kind => kind.ToArray())];

    [Fact]
    public void Every_fault_of_a_single_member_has_a_way_out() =>
        RunAll(MemberFault.All, (fault, seed) => new EmergencyRun(replicas: 1, seed).Run([fault], leader: 0));

    /// <summary>A full run takes every kind of fault for each member, with each leader. The others take a seeded sample.</summary>
    [Fact]
    public void Every_combination_of_faults_in_three_members_has_a_way_out()
    {
        var all = (from one in Kinds
                   from two in Kinds
                   from three in Kinds
                   from leader in Enumerable.Range(0, 3)
                   select (Kinds: new[] { one, two, three }, Leader: leader)).ToArray();
        new Random(1).Shuffle(all);
        RunAll(all.Take(RandomCases.IsFullRun ? all.Length : RandomCases.Scale(2_000)), (each, seed) =>
        {
            var emergency = new EmergencyRun(replicas: 3, seed);
            var random = emergency.Simulation.Random;
            emergency.Run([.. each.Kinds.Select(kind => kind[random.Next(kind.Length)])], each.Leader);
        });
    }

    [Fact]
    public void Random_faults_in_five_members_have_a_way_out() =>
        RunAll(Enumerable.Range(0, RandomCases.ScaleSlow(1_000)), (_, seed) => RunRandomly(new(replicas: 5, seed)));

    [Fact]
    public void Random_faults_during_an_operation_have_a_way_out() => RunAll(Enumerable.Range(0, RandomCases.ScaleSlow(1_000)), (_, seed) =>
    {
        (int Replicas, Action<RaftClusterSpec> Change)[] operations =
        [
            (3, spec => spec.Replicas = 5), (5, spec => spec.Replicas = 3), (3, spec => spec.PriorityClassName = "high"),
        ];
        var (replicas, change) = operations[seed % operations.Length];
        var emergency = new EmergencyRun(replicas, seed);
        emergency.Simulation.ChangeSpec(change);
        emergency.Simulation.Run(emergency.Simulation.Random.Next(25));
        RunRandomly(emergency);
    });

    /// <summary>The only correct copy must neither be replaced nor left out of the comparison.</summary>
    [Theory]
    [InlineData("SlowDisk")]
    [InlineData("StalledDisk")]
    [InlineData("NodeDown")]
    [InlineData("CannotStart")]
    public void A_faulty_member_with_the_only_correct_data_has_a_way_out(string fault) => RunAll(Enumerable.Range(0, 12), (_, seed) =>
        new EmergencyRun(replicas: 3, seed).Run([.. $"Corrupt Corrupt {fault}".Split(' ').Select(MemberFault.Named)], leader: seed % 3));

    /// <summary>Each row of the manual's table for three members.</summary>
    [Theory]
    [InlineData("one member is behind", "CatchingUp Healthy Healthy")]
    [InlineData("the node of one member is lost", "NodeDown Healthy Healthy")]
    [InlineData("the volume of one member is lost", "VolumeLost Healthy Healthy")]
    [InlineData("the data of one member is damaged", "DamagedStore Healthy Healthy")]
    [InlineData("one member is corrupt", "Corrupt Healthy Healthy")]
    [InlineData("one member is sick", "StalledDisk Healthy Healthy")]
    [InlineData("one member cannot start", "CannotStart Healthy Healthy")]
    [InlineData("one running member is damaged, and the volume of another is lost", "DamagedStore VolumeLost Healthy")]
    [InlineData("two running members are damaged", "DamagedStore DamagedStore Healthy")]
    [InlineData("two nodes are down", "NodeDown NodeDown Healthy")]
    [InlineData("two volumes are full, and their members do not start", "VolumeFull VolumeFull Healthy")]
    [InlineData("two volumes are lost", "VolumeLost VolumeLost Healthy")]
    [InlineData("all members have different data", "Corrupt Corrupt Healthy")]
    [InlineData("all members are damaged, and still run", "DamagedStore DamagedStore DamagedStore")]
    [InlineData("all members are damaged, and do not start", "DataDamaged DataDamaged DataDamaged")]
    [InlineData("all volumes are lost, without a backup", "VolumeLost VolumeLost VolumeLost")]
    public void The_manual_has_the_outcome_of_a_failure(string failure, string faults)
    {
        var emergency = new EmergencyRun(replicas: 3, seed: 0) { TakesFirstAction = true };
        var outcome = emergency.Run([.. faults.Split(' ').Select(MemberFault.Named)], leader: 2);

        var lost = outcome.Reasons.Contains("NoBackup") ? "everything" : outcome.MayLoseWrites ? "possibly the latest writes" : "nothing";
        var actor = outcome.Reasons is [var reason, ..] ? $"you, on `{reason}`" : "the operator";
        var row = $"| {failure} | {lost} | {(outcome.HasStopped ? "writes" : "nothing")} | {actor}";
        var manual = File.ReadAllText(Repository.Find("docs/how-to/replace-member.md"));
        Assert.True(manual.Contains(row, StringComparison.Ordinal), $"the manual lacks the row: {row}");
    }

    /// <summary>Leaves a third of the members healthy on average, so that many of the clusters still have a quorum.</summary>
    private static void RunRandomly(EmergencyRun emergency)
    {
        var random = emergency.Simulation.Random;
        var faults = Enumerable.Range(0, 5).Select(_ => MemberFault.All[random.Next(3) == 0 ? 0 : random.Next(MemberFault.All.Count)]);
        emergency.Run([.. faults], leader: random.Next(3));
    }
}
