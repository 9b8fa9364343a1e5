// SPDX-License-Identifier: Apache-2.0

using Raft.Benchmarks.Bystander;

namespace Raft.Benchmarks.Disturbances;

/// <summary>All disturbances, in the order of the report. Each entry creates a new object for a round.</summary>
internal static class DisturbanceList
{
    private static readonly Func<Disturbance>[] All =
    [
        static () => new ChangingFleet(), static () => new VanishingFleet(), static () => new LoginWave(),
        static () => new LargeDelete(), static () => new FullVolume(),
        static () => new LargeLists(), static () => new LargePuts(), static () => new ExpensiveTransactions(),
        static () => new KilledLeader(), static () => new ReturningFollower(),
    ];

    public static IEnumerable<string> Names => All.Select(static create => create().Name);

    /// <param name="names">The names to select, or null for all.</param>
    public static IReadOnlyList<Func<Disturbance>> Matching(string[]? names) =>
        [.. All.Where(create => names?.Any(name => Loads.LoadList.IsSelected(create().Name, name)) ?? true)];
}
