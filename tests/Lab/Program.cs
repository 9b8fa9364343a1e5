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
    private static readonly Dictionary<string, Recorder> Runs = [];

    private static void Main()
    {
        // The runtime requires an entry point. The runtime stays loaded after Main returns.
    }

    /// <summary>Returns the rules that can be broken, one per line, each with its ID, name, code location and example.</summary>
    [JSExport]
    internal static string GetRules() =>
        string.Join('\n', BrokenRules.All.Select(static rule => $"{rule.Id}\t{rule.Name}\t{rule.Code}\t{rule.Example}"));

    /// <summary>Starts a run, which replaces the previous one with the same name.</summary>
    /// <returns>The frames in the given time range; see <see cref="Recorder"/>.</returns>
    [JSExport]
    internal static string Start(string name, string link, double from, double until)
    {
        var run = new Recorder(Scenario.Parse(link));
        var frames = run.Record((long)from, (long)until);
        Runs[name] = run;
        return frames;
    }

    /// <summary>Continues a run and returns the new frames.</summary>
    [JSExport]
    internal static string Continue(string name, double until) => Runs[name].Record(0, (long)until);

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
