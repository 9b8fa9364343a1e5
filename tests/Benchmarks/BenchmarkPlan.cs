// SPDX-License-Identifier: Apache-2.0

using Raft.Benchmarks.Loads;
using Raft.Benchmarks.Servers;

namespace Raft.Benchmarks;

/// <summary>Specifies which servers to benchmark, with which workloads and for how long.</summary>
internal sealed record BenchmarkPlan
{
    /// <summary>The servers in the order of the report's columns.</summary>
    public required IReadOnlyList<ServerKind> Servers { get; init; }

    public required IReadOnlyList<Load> Loads { get; init; }

    /// <summary>The number of keys that exist before the measurement.</summary>
    public required int Keys { get; init; }

    public required int Rounds { get; init; }

    /// <summary>The unmeasured period at the start of each load.</summary>
    public required TimeSpan WarmUp { get; init; }

    public required TimeSpan Measured { get; init; }

    /// <summary>How many times the leader is killed in each round. A value of 0 also skips the restart measurement.</summary>
    public required int LeaderKills { get; init; }

    public required Target Target { get; init; }

    public required DirectoryInfo Data { get; init; }
}
