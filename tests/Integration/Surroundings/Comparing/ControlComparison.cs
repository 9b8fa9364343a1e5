// SPDX-License-Identifier: Apache-2.0

using Raft.Surroundings.Tests.Trials;
using Raft.Surroundings.Tests.Verdicts;

namespace Raft.Surroundings.Tests.Comparing;

/// <summary>An outcome that is wrong, or else worse than that of a control.</summary>
internal sealed record Setback(int Round, string Server, ClientOutcome Outcome, string? Control = null, ClientOutcome? Better = null);

/// <param name="Rounds">The outcomes of each server in each round.</param>
/// <param name="Failures">The setbacks that fail the run.</param>
/// <param name="Remarks">Wrong results of controls, and clients of the candidate that were stuck in only some rounds.</param>
internal sealed record ConditionResult(
    string Condition, IReadOnlyList<Dictionary<string, IReadOnlyList<ClientOutcome>>> Rounds, IReadOnlyList<Setback> Failures,
    IReadOnlyList<Setback> Remarks);

/// <summary>Compares the candidate with the controls in one condition.</summary>
/// <param name="runTrial">Runs the condition, given the name of a server and the number of the round.</param>
internal sealed class ControlComparison(
    string condition, AcceptedDifferences accepted, Func<string, int, Task<IReadOnlyList<ClientOutcome>>> runTrial)
{
    /// <summary>A chance, such as a call that is in flight during a crash, seldom favours the same control this often.</summary>
    public const int RoundsMax = 3;

    private readonly List<Dictionary<string, IReadOnlyList<ClientOutcome>>> _rounds = [];
    private readonly List<Setback> _wrong = [];
    private readonly List<Setback> _worse = [];

    /// <summary>Another round follows only while an outcome has been worse than the same control's in all rounds so far.</summary>
    public async Task<ConditionResult> RunAsync(IEnumerable<string> controls)
    {
        var suspects = await RunRoundAsync(controls);
        while (suspects.Count > 0 && _rounds.Count < RoundsMax)
        {
            var worse = await RunRoundAsync(suspects.Select(static suspect => suspect.Control!).Distinct());
            suspects = [.. suspects.IntersectBy(worse.Select(Identify), Identify)];
        }

        // Without its control, a stuck client of the candidate would pass.
        var wrong = _wrong.DistinctBy(Identify).ToLookup(static one => one.Server == Servers.Candidate || one.Outcome.IsFailedStart);
        var onceStuck = _worse.Where(static one => !one.Outcome.HasRecovered).ExceptBy(suspects.Select(Identify), Identify);
        return new(condition, _rounds, [.. wrong[true], .. suspects], [.. wrong[false], .. onceStuck]);

        static (string, string, string?) Identify(Setback setback) => (setback.Server, setback.Outcome.Subject, setback.Control);
    }

    /// <summary>Returns the outcomes that are worse than a control's.</summary>
    private async Task<List<Setback>> RunRoundAsync(IEnumerable<string> controls)
    {
        var round = _rounds.Count + 1;
        string[] servers = [Servers.Candidate, .. controls];
        var outcomes = servers.Zip(await Task.WhenAll(servers.Select(server => runTrial(server, round)))).ToDictionary();
        _rounds.Add(outcomes);
        _wrong.AddRange(
            from server in servers
            from outcome in outcomes[server]
            where outcome.Verdict == ClientVerdict.Wrong
            select new Setback(round, server, outcome));

        List<Setback> worse =
        [
            .. from candidate in outcomes[Servers.Candidate]
               where candidate.Verdict != ClientVerdict.Wrong && !accepted.Contains(condition, candidate)
               from control in servers.Skip(1)
               from other in outcomes[control]
               where other.Subject == candidate.Subject && candidate.IsWorseThan(other)
               select new Setback(round, Servers.Candidate, candidate, control, other),
        ];
        _worse.AddRange(worse);
        return worse;
    }
}
