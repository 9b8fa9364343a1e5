// SPDX-License-Identifier: Apache-2.0

namespace Raft.Robustness.Tests.Soak;

/// <summary>Samples of one resource, at equal intervals.</summary>
/// <param name="Bound">The limit of a resource that may grow up to it, or null if it must not grow.</param>
internal sealed record Curve(string Name, string Unit, double? Bound = null)
{
    private const double GrowthMax = 1.1;

    /// <summary>
    /// Whether the deliberate leaks multiply this resource while they last. A mean would then measure their duration, which depends on the
    /// machine's load, so each quarter is judged by its lower quartile.
    /// </summary>
    public bool HasBursts { get; init; }

    public List<double> Samples { get; } = [];

    /// <summary>The first half of the run is left for caches to fill.</summary>
    public string? FindProblem() =>
        Samples.Count < 4 ? $"{Name} has too few samples"
        : Bound is { } bound ? Samples.Max() > bound ? $"{Name} has exceeded its bound of {bound:N0}{Unit}" : null
        : GetLevel(quarter: 4) > GrowthMax * GetLevel(quarter: 3) ? $"{Name} has grown by more than {GrowthMax - 1:P0} in the last quarter"
        : null;

    public override string ToString() => Samples.Count < 4
        ? Name
        : $"{Name}: quarters {string.Join(", ", Enumerable.Range(1, 4).Select(quarter => $"{GetLevel(quarter):N0}"))}, "
            + $"peak {Samples.Max():N0}{Unit}";

    private double GetLevel(int quarter)
    {
        var samples = Samples[(Samples.Count * (quarter - 1) / 4)..(Samples.Count * quarter / 4)];
        return HasBursts ? samples.Order().ElementAt(samples.Count / 4) : samples.Average();
    }
}
