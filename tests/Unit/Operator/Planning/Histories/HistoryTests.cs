// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using static Raft.Operator.Planning.Tests.Simulated.Enumeration;

namespace Raft.Operator.Planning.Tests.Histories;

/// <summary>Enumerates what administrators and tools do to clusters. <see cref="HistoryRun"/> has the promises.</summary>
[Trait("Cases", "scaled")]
public sealed class HistoryTests
{
    public static readonly string[] FileRestore = ["install db", "restore the namespace from files"];

    public static readonly string[] RestoreAfterForcedFailback =
        ["install db", "promote dr", "delete db with its PVCs", "force db", "reinstall dr", "restore as db"];

    public static readonly string[] ReusedName =
        ["install db", "promote dr", "delete db with its PVCs", "reuse the name db", "reinstall db"];

    public static readonly string[] RemoteNamesake = ["install remote db", "reuse the name db", "promote dr", "park db", "wake db"];

    public static readonly string[] RemovedApproval =
        ["install db", "drill dr", "approve db", "remove the approvals", "park db", "wake db"];

    private static readonly string[][] Fixed = [FileRestore, RestoreAfterForcedFailback, ReusedName, RemoteNamesake, RemovedApproval];

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void Each_fixed_history_ends_with_the_right_cluster_and_needs_no_further_action(int replicas) => RunAll(Fixed, (moves, seed) =>
    {
        var history = new HistoryRun(seed, replicas).Make(moves);

        Assert.True(history.Clusters["db"].AcceptsWrites);
        Assert.Empty(history.Actions);
        Assert.Empty(history.BlindSpots);
    });

    [Theory]
    [InlineData("")]
    [InlineData("promote dr")]
    public void A_namespace_that_has_lost_its_files_starts_only_after_its_volumes_are_discarded(string earlier)
    {
        var history = new HistoryRun(seed: 0, replicas: 3).Make(["install db", .. earlier == "" ? [] : new[] { earlier }]);

        history.Make("restore the namespace without files");

        Assert.Equal([ActionKinds.DiscardVolumes], history.Actions);
    }

    [Fact]
    public void A_replaced_cluster_whose_pods_Velero_has_started_can_be_parked()
    {
        var history = new HistoryRun(seed: 0).Make("install db", "restore as db", "force dr", "restore the namespace from snapshots");

        history.Make("park db");

        Assert.Empty(history.Clusters["db"].Run.Kubernetes.Pods);
    }

    /// <summary>Only a full run tries all of them. It also adds every third move to a tenth of them.</summary>
    [Fact]
    [Trait("Duration", "slow")]
    public void Every_two_moves_after_a_fixed_history_keep_the_promises()
    {
        var histories = Extend(Extend(Fixed));
        var longer = RandomCases.IsFullRun ? Extend(histories.Where((_, index) => index % 10 == 0)) : [];
        var sample = RandomCases.IsQuickRun ? histories.Where((_, index) => index % 20 == 0) : RandomCases.Sample(histories);
        RunAll(sample.Concat(longer), (moves, seed) => new HistoryRun(seed).Make(moves).ReinstallAll());
    }

    [Fact]
    [Trait("Duration", "slow")]
    public void Random_histories_keep_the_promises() =>
        RunAll(Enumerable.Range(0, RandomCases.IsFullRun ? 10_000 : RandomCases.ScaleSlow(500)), (_, seed) =>
        {
            var random = new Random(seed);
            var history = new HistoryRun(seed, replicas: seed % 5 == 0 ? 3 : 1).Make(seed % 4 == 0 ? "install remote db" : "install db");
            for (var count = 0; count < 12; count++)
            {
                // Promotions are possible less often than other moves, but they make a history difficult.
                var moves = history.ListMoves();
                var promotions = moves.FindAll(move => move.Split(' ')[0] is "promote" or "force" or "drill");
                var choice = promotions.Count > 0 && random.Next(3) == 0 ? promotions : moves;
                history.Make(choice[random.Next(choice.Count)]);
            }

            history.ReinstallAll();
        });

    /// <summary>The enumerations accept the start of a superseded cluster only for a <see cref="BlindSpot"/>.</summary>
    [Fact]
    public void The_manual_lists_exactly_the_histories_in_which_the_operator_cannot_know()
    {
        (BlindSpot Spot, string Row, string[] Moves)[] examples =
        [
            (BlindSpot.ForcedElsewhere, "A standby in another namespace or Kubernetes cluster was promoted by force.", ["force remote db"]),
            (BlindSpot.SuccessorDeleted, "A standby was promoted by force, and its PVCs were then deleted.", ["force dr", "restore as dr"]),
            (BlindSpot.RestoredUnderAnotherName, "A backup was restored under another name.", ["restore as copy"]),
            (BlindSpot.SourceReleased, "The frozen source of a promoted cluster was released.", ["promote dr", "delete dr", "release db"]),
            (BlindSpot.EarlierOperator, "A standby was promoted by an operator that kept no records.",
                ["force dr", "delete dr", "upgrade from 0.6.0"]),
        ];
        var rows = File.ReadLines(Repository.Find("docs/explanation/starting.md"))
            .SkipWhile(line => line != "## When the operator cannot know")
            .Where(line => line.StartsWith("| ", StringComparison.Ordinal))
            .Skip(1) // the header row
            .Select(line => line.Split('|')[1].Trim());

        Assert.Equal(examples.Select(example => example.Row), rows);
        Assert.Equal(Enum.GetValues<BlindSpot>(), examples.Select(example => example.Spot).Order());
        Assert.All(examples, example =>
        {
            var history = new HistoryRun(seed: 0).Make(["install db", .. example.Moves]);
            history.ReinstallAll();
            Assert.Equal([example.Spot], history.BlindSpots);
        });
    }

    /// <summary>Returns each history followed by each move that is possible after it.</summary>
    private static List<string[]> Extend(IEnumerable<string[]> histories) =>
    [
        .. histories.AsParallel().AsOrdered().SelectMany(
            moves => new HistoryRun(seed: 0).Make(moves).ListMoves(), (moves, next) => moves.Append(next).ToArray()),
    ];
}
