// SPDX-License-Identifier: Apache-2.0

using Raft.Surroundings.Tests.Comparing;
using Raft.Surroundings.Tests.Conditions;
using Raft.Surroundings.Tests.Trials;
using Raft.Surroundings.Tests.Verdicts;

namespace Raft.Surroundings.Tests;

/// <summary>A server's results are written as one letter per round: unaffected, late, error, stuck, wrong, or - for no start.</summary>
public sealed class ControlComparisonTests
{
    [Theory]
    [InlineData("l", "l", "e", false)]
    [InlineData("eee", "lll", "e", true)]
    [InlineData("eee", "e", "lll", true)]
    [InlineData("eel", "lll", "e", false)]
    [InlineData("ee", "le", "e", false)]
    [InlineData("eee", "le", "lle", false)]
    [InlineData("s", "s", "s", false)]
    public async Task A_worse_verdict_fails_only_if_it_repeats_against_one_control(string raft, string baseline, string etcd, bool fails) =>
        Assert.Equal(fails, await FailsAsync(raft, baseline, etcd));

    [Theory]
    [InlineData("w", "w", "w", true)]
    [InlineData("ew", "ll", "e", true)]
    [InlineData("u", "w", "w", false)]
    public async Task Only_the_candidate_fails_by_a_single_wrong_result(string raft, string baseline, string etcd, bool fails) =>
        Assert.Equal(fails, await FailsAsync(raft, baseline, etcd));

    [Theory]
    [InlineData("l", "| `outage-10`, `fuse` | `json`, `go` | `lock` | `late` | 30 s | why |", false)]
    [InlineData("eee", "| `fuse` | `go` | `lock` | `late` | 30 s | why |", true)]
    [InlineData("sss", "| `fuse` | `go` | `lock` | `error` | 30 s | why |", true)]
    [InlineData("lll", "| `fuse` | `go` | `watch` | `late` | 30 s | why |", true)]
    [InlineData("lll", "| `outage-10` | `go` | `lock` | `late` | 30 s | why |", true)]
    [InlineData("lll", "| `fuse` | `go` | `lock` | `late` | 4 s | why |", true)]
    public async Task A_row_accepts_only_what_it_names(string raft, string row, bool fails) =>
        Assert.Equal(fails, await FailsAsync(raft, "uuu", "uuu", row));

    [Theory]
    [InlineData("| `fuse` | `go` | `lock` | `stuck` | 30 s | why |")]
    [InlineData("| `fuse` | `go` | `lock` | `late` | 30 s | |")]
    [InlineData("| `fuse` | `go` | `lock` | `late` | | why |")]
    public void A_row_needs_a_recovery_a_time_and_a_reason(string row) => Assert.Throws<FormatException>(() => Accept(row));

    [Fact]
    public void The_report_names_only_existing_conditions() =>
        Assert.All(AcceptedDifferences.Load().Entries, static entry => ConditionList.Find(entry.Condition));

    [Theory]
    [InlineData(22, false)]
    [InlineData(24, true)]
    public void A_much_slower_recovery_is_worse_despite_a_better_verdict(double seconds, bool isWorse)
    {
        var candidate = new ClientOutcome("go", "lock", ClientVerdict.Late, seconds) { Tolerance = 3 };

        Assert.Equal(isWorse, candidate.IsWorseThan(new("go", "lock", ClientVerdict.Error, 10)));
    }

    [Fact]
    public async Task A_control_that_does_not_start_fails_the_run() => Assert.True(await FailsAsync("s", "s", "-"));

    [Fact]
    public async Task A_client_that_was_stuck_only_once_gets_a_remark()
    {
        var result = await CompareAsync("su", "uu", "s");

        Assert.Empty(result.Failures);
        Assert.Equal(
            ["  fuse-raft-round1, go lock: stuck, but unaffected with baseline"],
            Report.FormatSetbacks([result], static one => one.Remarks));
    }

    private static AcceptedDifferences Accept(string row) => new($"# Page\n{AcceptedDifferences.Heading}\n| header |\n|---|\n{row}\n");

    private static async Task<bool> FailsAsync(string raft, string baseline, string etcd, string row = "") =>
        (await CompareAsync(raft, baseline, etcd, row)).Failures.Count > 0;

    private static async Task<ConditionResult> CompareAsync(string raft, string baseline, string etcd, string row = "")
    {
        var letters = new Dictionary<string, string> { [Servers.Candidate] = raft, [Servers.Baseline] = baseline, [Servers.Etcd] = etcd };
        var comparison = new ControlComparison(
            "fuse", Accept(row), (server, round) => Task.FromResult<IReadOnlyList<ClientOutcome>>([Parse(letters[server][round - 1])]));

        var result = await comparison.RunAsync([Servers.Baseline, Servers.Etcd]);

        Assert.Equal(raft.Length, result.Rounds.Count);
        return result;

        static ClientOutcome Parse(char letter) => letter == '-'
            ? ClientOutcome.OfBrokenTrial(hasStarted: false, "unknown flag")
            : new("go", "lock", (ClientVerdict)"ulesw".IndexOf(letter, StringComparison.Ordinal), Seconds: 5);
    }
}
