// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;

namespace Raft.Operator.Planning.Tests.Pairs;

/// <summary>
/// Starts each operation at each step of each other one, and reverts either. RAFT_PLANNING_RUNS sets the size of the sample, CASES selects
/// another sample, and RAFT_PLANNING_SEED replays one case.
/// </summary>
[Trait("Cases", "scaled")]
[Trait("Duration", "slow")]
public sealed class PairTests(ITestOutputHelper output)
{
    private static readonly Lazy<List<Case>> All = new(() =>
    [
        .. (from pool in NodePool.All
            from first in ClusterOperation.All
            from step in Enumerable.Range(0, new PairRun(pool, seed: 0).CountSteps(first) + 1)
            from second in ClusterOperation.All
            from reverted in Enum.GetValues<Reverted>()
            select new Case(pool, first, step, second, reverted)).Select((one, index) => one with { Seed = index }),
    ]);

    private static readonly Lazy<List<Case>> OfStandby = new(() =>
    [
        .. (from pool in NodePool.All.Take(2)
            let operations = ClusterOperation.All.Concat(ClusterOperation.OfStandby)
            from first in operations
            from step in Enumerable.Range(0, new PairRun(pool, seed: 0, isStandby: true).CountSteps(first) + 1)
            from second in operations
            from reverted in Enum.GetValues<Reverted>()
            select new Case(pool, first, step, second, reverted, IsStandby: true)).Select((one, index) => one with { Seed = index }),
    ]);

    [Fact]
    public void Any_two_operations_keep_the_promises() => RunSample(All.Value);

    [Fact]
    public void Any_two_operations_on_a_standby_keep_the_promises() => RunSample(OfStandby.Value);

    /// <summary>The seed selects etcd or a RaftCluster as the source.</summary>
    [Fact]
    public void The_manifest_can_be_reapplied_at_each_step_of_a_promotion() => Run(
        from first in ClusterOperation.OfStandby.Where(operation => operation.Name.StartsWith("promote", StringComparison.Ordinal))
        from seed in Enumerable.Range(0, 2)
        from step in Enumerable.Range(0, new PairRun(NodePool.All[0], seed, isStandby: true).CountSteps(first) + 1)
        from reverted in new[] { Reverted.Neither, Reverted.First }
        select new Case(NodePool.All[0], first, step, ClusterOperation.Named("delete and reapply the manifest"), reverted, seed, true));

    /// <summary>Release 0.4.0 fails in each of these pairs.</summary>
    [Theory]
    [InlineData(0, "hold an upgrade", 1, "move")]
    [InlineData(0, "upgrade to a broken image", 9, "park")]
    [InlineData(3, "move", 1, "restart the operator")]
    [InlineData(2, "move", 3, "restart the operator")]
    [InlineData(2, "move", 4, "delete a pod")]
    [InlineData(0, "recreate without a class", 1, "restart the operator")]
    public void A_known_pair_keeps_the_promises(int pool, string first, int step, string second) => Run(
        from seed in Enumerable.Range(0, 4)
        select new Case(NodePool.All[pool], ClusterOperation.Named(first), step, ClusterOperation.Named(second), Reverted.Neither, seed));

    /// <summary>After the wake, the pod with the new volume can get its node before a member whose volume is in the same zone.</summary>
    [Fact]
    public void A_move_that_is_parked_keeps_the_members_in_separate_zones() => Run(
        from seed in Enumerable.Range(28_475, 12)
        select new Case(
            NodePool.All[1], ClusterOperation.Named("park"), 0, ClusterOperation.Named("delete a PVC"), Reverted.Second, seed, true));

    private static int? Read(string name) => int.TryParse(Environment.GetEnvironmentVariable(name), out var value) ? value : null;

    private void RunSample(List<Case> cases)
    {
        var random = new Random(Read("CASES") ?? 0);
        var runs = Read("RAFT_PLANNING_RUNS") ?? (RandomCases.IsFullRun ? 20_000 : RandomCases.Scale(400));

        // Each pair of operations has its turn before any has a second one.
        var sample = cases.OrderBy(_ => random.Next()).GroupBy(one => (one.First, one.Second)).SelectMany(pair => pair.Index())
            .OrderBy(one => one.Index).Select(one => one.Item).Take(runs);

        output.WriteLine($"{runs} of {cases.Count} cases");
        Run(Read("RAFT_PLANNING_SEED") is { } seed ? [cases[seed]] : sample);
    }

    private void Run(IEnumerable<Case> cases)
    {
        var failures = new ConcurrentBag<(Case Case, string Message, IReadOnlyList<string> Timeline)>();
        Parallel.ForEach(cases, new() { MaxDegreeOfParallelism = Environment.ProcessorCount }, one =>
        {
            var run = new PairRun(one.Pool, one.Seed, one.IsStandby);
            if (Record.Exception(() => run.Run(one.First, one.Step, one.Second, one.Reverted)) is { } error)
                failures.Add((one, error is Xunit.Sdk.XunitException ? error.Message : $"{error}", run.Timeline));
        });

        foreach (var kind in failures.GroupBy(failure => string.Concat(failure.Message.Where(char.IsLetter).Take(70))))
        {
            var (example, message, timeline) = kind.MinBy(failure => failure.Timeline.Count);
            output.WriteLine($"{kind.Count()} times: {message}\n{example}\n{string.Join('\n', timeline.TakeLast(60))}\n");
        }

        Assert.True(failures.IsEmpty, $"{failures.Count} cases have failed");
    }

    private sealed record Case(
        NodePool Pool, ClusterOperation First, int Step, ClusterOperation Second, Reverted Reverted, int Seed = 0, bool IsStandby = false);
}
