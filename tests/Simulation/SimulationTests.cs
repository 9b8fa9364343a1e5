// SPDX-License-Identifier: Apache-2.0

namespace Raft.Simulation.Tests;

/// <summary>Runs a small number of seeds. Use the command line to run more (<see cref="SimulatorCommand"/>).</summary>
[Trait("Cases", "scaled")]
public class SimulationTests
{
    public static TheoryData<int> Batches => [.. Enumerable.Range(0, 10)];

    [Theory]
    [MemberData(nameof(Batches))]
    public void Random_runs_do_not_violate_any_invariant(int batch)
    {
        var seeds = RandomCases.ScaleSlow(20);
        for (var seed = (ulong)(batch * seeds); seed < (ulong)((batch + 1) * seeds); seed++)
        {
            var failure = RunFailure.Of(() => new Simulator(seed).Run());
            Assert.True(failure is null, $"seed {seed}: {failure}");
        }
    }

    [Theory]
    [MemberData(nameof(Batches))]
    public void A_sick_member_does_not_stop_a_healthy_majority(int batch)
    {
        var seeds = RandomCases.ScaleSlow(20);
        for (var seed = (ulong)(batch * seeds); seed < (ulong)((batch + 1) * seeds); seed++)
        {
            var failure = RunFailure.Of(() => new SickMemberSimulator(seed).Run());
            Assert.True(failure is null, $"seed {seed}: {failure}");
        }
    }

    [Fact]
    public void The_same_seed_gives_the_same_trace()
    {
        for (var seed = 1UL; seed <= 5; seed++)
        {
            var first = new Simulator(seed, keepsTrace: true);
            var second = new Simulator(seed, keepsTrace: true);

            first.Run();
            second.Run();

            Assert.Equal(first.Trace.Text, second.Trace.Text);
        }
    }

    [Fact]
    public void Different_seeds_give_different_runs()
    {
        var (first, second) = (new Simulator(1), new Simulator(2));

        first.Run();
        second.Run();

        Assert.NotEqual(first.Trace.Hash, second.Trace.Hash);
    }

    /// <summary>
    /// If you intentionally change the behaviour of the members or the simulator, update the hashes. A refactoring must not change them.
    /// </summary>
    [Theory]
    [InlineData(1, 0x6b4169781ae645d8UL)]
    [InlineData(2, 0x913924b66382acf0UL)]
    [InlineData(4, 0xb76924ff84c9eb69UL)]
    public void A_seed_gives_the_same_run_on_every_machine(ulong seed, ulong hash)
    {
        var simulator = new Simulator(seed);

        simulator.Run();

        Assert.Equal(hash, simulator.Trace.Hash);
    }
}
