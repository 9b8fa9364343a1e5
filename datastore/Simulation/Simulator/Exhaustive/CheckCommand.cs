// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Net;
using Raft.World.Rules;

namespace Raft.Simulation.Exhaustive;

/// <summary>The output of <c>make check</c>.</summary>
/// <param name="pages">The directory for counterexamples, next to that of the lab.</param>
internal sealed class CheckCommand(string pages, TextWriter output)
{
    /// <summary>Each search needs up to a gigabyte.</summary>
    private static readonly ParallelOptions Searches = new() { MaxDegreeOfParallelism = Math.Min(Environment.ProcessorCount, 4) };

    /// <summary>Runs the check. An empty argument selects the default.</summary>
    /// <param name="mutation">The ID of a rule to break, or <c>all</c> for a survey that cannot fail.</param>
    /// <returns>The exit code: 0 if the production rules have no counterexample, and each broken rule has one.</returns>
    public int Run(string situation = "", string depth = "", string mutation = "")
    {
        try
        {
            var situations = situation is "" ? Situation.All : [Situation.Find(situation)];
            var limit = ParseDepth(depth);
            if (mutation is not "")
                return BreakEach(FindMutations(mutation), situations, limit) || mutation is "all" ? 0 : 1;
            if (!Verify(situations, limit))
                return 1;
            if (situation is not "" || limit is not null)
                return 0;
            output.WriteLine("\nTo show that the check can fail, it now breaks rules. Each must have a counterexample.");
            return BreakEach(BrokenRules.Checked, situations, limit) ? 0 : 1;
        }
        catch (FormatException error)
        {
            output.WriteLine(error.Message);
            return 2;
        }
    }

    private static int? ParseDepth(string text) => text is "" ? null
        : int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var depth) && depth is >= 1 and <= 100 ? depth
        : throw new FormatException($"invalid depth '{text}'; expected a number of events from 1 to 100");

    private static List<BrokenRule> FindMutations(string id) =>
        BrokenRules.All.Where(rule => id is "all" || rule.Id == id).ToList() is [_, ..] rules ? rules : throw new FormatException(
            $"unknown mutation '{id}'; expected all, or one of {string.Join(", ", BrokenRules.All.Select(rule => rule.Id))}");

    private bool Verify(IReadOnlyList<Situation> situations, int? depth)
    {
        output.WriteLine("Tries all orders of up to DEPTH events: deliveries, syncs, and the listed faults and requests at any member.");
        output.WriteLine("Any message can be lost. A depth with * is complete: longer orders lead to no new state.\n");
        output.WriteLine($"{"SITUATION",-21}{"MEMBERS",8}{"DEPTH",7}{"STATES",12}{"RECOVERIES",12}{"TIME",7}  FAULTS AND REQUESTS");
        var (states, failures) = (0L, 0);
        Parallel.ForEach(Partitioner.Create(situations, EnumerablePartitionerOptions.NoBuffering), Searches, situation =>
        {
            var watch = Stopwatch.StartNew();
            var search = new Explorer(situation, BrokenRules.None).RunTo(depth ?? situation.Depth);
            lock (output)
            {
                states += search.States;
                output.WriteLine(
                    $"{situation.Name,-21}{search.Members,8}{search.Depth,7}{(search.IsComplete ? '*' : ' ')}{search.States,11:N0}"
                    + $"{search.Recoveries,12:N0}{watch.Elapsed.TotalSeconds,5:F0} s  {string.Join(", ", situation.Events)}");
                if (search.Counterexample is { } found)
                {
                    failures++;
                    Save(situation.Name, found);
                }
            }
        });
        output.WriteLine(failures == 0 ? $"\nNo rule was violated in {states:N0} states." : $"\nFAILED in {failures} of the situations.");
        return failures == 0;
    }

    private bool BreakEach(IReadOnlyList<BrokenRule> rules, IReadOnlyList<Situation> situations, int? depth)
    {
        var found = rules.Count(rule => Break(rule, situations, depth));
        output.WriteLine($"\n{found} of {rules.Count} broken rules have a counterexample.");
        return found == rules.Count;
    }

    private bool Break(BrokenRule rule, IReadOnlyList<Situation> situations, int? depth)
    {
        output.WriteLine($"\n{rule.Id}: {rule.Name}");
        foreach (var situation in situations.OrderBy(one => one.Name != rule.Situation))
        {
            var search = new Explorer(situation, rule).RunTo(depth ?? situation.SmallDepth);
            if (search.Counterexample is not { } found)
            {
                output.WriteLine($"  none in {situation.Name}, up to depth {search.Depth}, in {search.States:N0} states");
                continue;
            }
            output.WriteLine($"  found in {situation.Name}, at depth {search.Depth}, after {search.States:N0} states");
            Save(rule.Id, found);
            return true;
        }

        var other = rule.Situation is not { } name ? $", or make sim MUTATION='{rule.Name}'"
            : situations.Any(one => one.Name == name) ? "" : $", or SITUATION={name}";
        output.WriteLine($"  no counterexample within the bounds; try a greater DEPTH{other}");
        return false;
    }

    private void Save(string name, Counterexample found)
    {
        var shortened = found.Shorten();
        var page = Path.Combine(Directory.CreateDirectory(pages).FullName, $"{name}.html");
        var link = WebUtility.HtmlEncode($"../lab/raft-lab.html#{shortened.Scenario}");
        File.WriteAllText(page, $"<!doctype html>\n<meta http-equiv=\"refresh\" content=\"0; url={link}\">\n");
        output.WriteLine($"  {shortened.Violation.Rule.Name}: {shortened.Violation.Observation}");
        output.WriteLine(shortened.Listing);
        output.WriteLine($"  datastore/Simulation/World/README.md explains these words. After `make lab`, open {page}");
    }
}
