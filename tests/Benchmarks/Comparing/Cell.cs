// SPDX-License-Identifier: Apache-2.0

namespace Raft.Benchmarks.Comparing;

/// <summary>One figure of one round, of which less is better.</summary>
/// <param name="Limit">Returns the highest value that does not count as worse than the release's.</param>
internal sealed record Cell(string Name, double Value, Func<double, double> Limit)
{
    /// <summary>Failures are new only if the release has none.</summary>
    public static Cell OfFailures(string name, int count) => new(name, count, static release => release > 0 ? double.PositiveInfinity : 0);

    /// <summary>Single rounds differ by up to a factor of two. The shortest delays also depend on how soon an idle core wakes up.</summary>
    public static Cell OfMedianDelay(string name, double ms) => new($"{name} (ms)", ms, static release => (2 * release) + 1);

    /// <summary>The setting decides most of such a delay, so it varies little. The margin is less than a round trip.</summary>
    public static Cell OfDelayInZones(string name, double ms) => new($"{name} (ms)", ms, static release => 1.15 * release);

    /// <summary>A single slow sync can decide the longest delay.</summary>
    public static Cell OfLongestDelay(string name, double ms) => new($"{name} (ms)", ms, static release => (3 * release) + 100);

    /// <summary>A mean over a whole workload varies less than a delay.</summary>
    public static Cell OfCost(string name, double value) => new(name, value, static release => 1.3 * release);
}
