// SPDX-License-Identifier: Apache-2.0

using Raft.World.Rules;

namespace Raft.World;

/// <summary>
/// Searches for a random script that loses data under a broken rule, then shrinks the script by removing unnecessary actions.
/// </summary>
internal static class CounterexampleSearch
{
    /// <summary>How long to wait for a violation after the last action.</summary>
    private const int SettleMs = 4000;

    /// <summary>Extra time allowed for the violation to recur after shrinking removes an action.</summary>
    private const int DelayMsMax = 500;

    /// <summary>How long a scenario continues after the violation, so that its effect is visible during playback.</summary>
    private const int TailMs = 300;

    /// <summary>Tries one random script.</summary>
    /// <param name="rule">The broken rule.</param>
    /// <param name="seed">The seed from which the script is generated.</param>
    /// <param name="isHit">
    /// Decides whether a violation counts as a counterexample. By default, only data loss, incorrect data or a stopped member counts.
    /// </param>
    /// <returns>A short scenario that reproduces the violation, or null if the script causes none.</returns>
    public static Scenario? Try(BrokenRule rule, ulong seed, Predicate<Violation>? isHit = null)
    {
        isHit ??= static violation => violation.IsDamage || violation.IsStop;
        var (scenario, hit) = Generate(rule, seed, isHit);
        return hit is null ? null : Shrink(scenario with { Until = hit.At }, isHit);
    }

    /// <summary>Runs a random script, whose actions depend on the current state of the cluster.</summary>
    /// <returns>The scenario and the first violation that counts as a counterexample, if any.</returns>
    public static (Scenario Scenario, Violation? Hit) Generate(BrokenRule rule, ulong seed, Predicate<Violation> isHit)
    {
        var script = new RandomScript(rule, seed);
        Violation? hit = null;
        while (hit is null && script.TryExtend())
            hit = FindHit(script.Cluster, isHit);
        if (hit is null)
            script.Cluster.RunTo(script.Cluster.Now + SettleMs);
        return (script.Scenario, FindHit(script.Cluster, isHit));
    }

    /// <summary>
    /// Removes actions until every remaining one is necessary. Groups of actions are removed first to reduce the number of runs.
    /// </summary>
    public static Scenario Shrink(Scenario scenario, Predicate<Violation> isHit)
    {
        scenario = EndAt(scenario, scenario.Until);
        for (var size = scenario.Script.Count / 3; size > 1; size /= 2)
            scenario = RemoveGroups(scenario, size, isHit);
        int before;
        do
        {
            before = scenario.Script.Count;
            scenario = RemoveGroups(scenario, 1, isHit);
        }
        while (scenario.Script.Count < before);
        return scenario with { Until = scenario.Until + TailMs };
    }

    private static Scenario RemoveGroups(Scenario scenario, int size, Predicate<Violation> isHit)
    {
        for (var first = 0; first < scenario.Script.Count;)
        {
            var shorter = scenario with
            {
                Script = [.. scenario.Script.Take(first), .. scenario.Script.Skip(first + size)],
                Until = scenario.Until + DelayMsMax,
            };
            if (FindHit(Cluster.Run(shorter), isHit) is { } hit)
                scenario = EndAt(shorter, hit.At);
            else
                first += size;
        }

        return scenario;
    }

    private static Scenario EndAt(Scenario scenario, long time) =>
        scenario with { Script = [.. scenario.Script.Where(action => action.At <= time)], Until = time };

    private static Violation? FindHit(Cluster cluster, Predicate<Violation> isHit) =>
        cluster.Violations.FirstOrDefault(violation => isHit(violation));
}
