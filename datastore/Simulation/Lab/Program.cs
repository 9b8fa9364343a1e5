// SPDX-License-Identifier: Apache-2.0

using System.Runtime.InteropServices.JavaScript;
using System.Runtime.Versioning;
using Raft.World;
using Raft.World.Rules;

namespace Raft.Lab;

/// <summary>The functions that <c>Page/worker.js</c> calls.</summary>
[SupportedOSPlatform("browser")]
internal static partial class Program
{
    private const int EventsPerCall = 2000;

    private static readonly Dictionary<string, Recorder> Runs = [];

    private static void Main()
    {
        // The runtime requires an entry point, but stays loaded after Main returns.
    }

    /// <summary>Returns the rules that can be broken, one per line, each with its ID, name, code location, example and topic.</summary>
    [JSExport]
    internal static string GetRules() =>
        string.Join('\n', BrokenRules.All.Select(static rule => $"{rule.Id}\t{rule.Name}\t{rule.Code}\t{rule.Example}\t{rule.Topic}"));

    /// <summary>Starts a run, which replaces the previous one with the same name.</summary>
    [JSExport]
    internal static void Start(string name, string link) => Runs[name] = new Recorder(Scenario.Parse(link));

    /// <summary>Continues a run for a limited number of events, so that a long run does not block other calls.</summary>
    /// <returns>The new frames in the given time range (see <see cref="Recorder"/>), and whether the run has reached its end.</returns>
    [JSExport]
    internal static string Continue(string name, double from, double until)
    {
        var frames = Runs[name].Record((long)from, (long)until, EventsPerCall);
        return $$"""{"frames":{{frames}},"isComplete":{{(Runs[name].IsComplete ? "true" : "false")}} }""";
    }

    /// <summary>Tries random scripts with consecutive seeds. Returns a link to a counterexample, or an empty string.</summary>
    [JSExport]
    internal static string Search(string rule, double seed, int attempts)
    {
        for (var attempt = 0; attempt < attempts; attempt++)
        {
            if (CounterexampleSearch.Try(BrokenRules.Find(rule), (ulong)seed + (ulong)attempt) is { } found)
                return found.ToString();
        }

        return "";
    }
}
