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

    /// <summary>Overrides the number of rounds of all measurements.</summary>
    public required int? Rounds { get; init; }

    /// <summary>Overrides the duration of all workloads.</summary>
    public required double? Seconds { get; init; }

    /// <summary>How many times the leader is killed. A value of 0 also skips the restart measurement.</summary>
    public required int LeaderKills { get; init; }

    public required Target Target { get; init; }

    public required DirectoryInfo Data { get; init; }

    /// <summary>The keys and the connections of the parts that run <see cref="Loads"/>.</summary>
    public string LoadSetup => $"""
        The store has {Keys:N0} keys with values of {KeySpace.ValueBytes} bytes.
        Clients call {CalledMembers}, with {Connections.PerMember} connections per member.
        """;

    private string CalledMembers => Target switch
    {
        Target.Leader => "the leader",
        Target.Followers => "the followers in turn",
        _ => "all members in turn",
    };

    /// <summary>Returns each server once per round. The order rotates, so that background load affects all servers alike.</summary>
    public IEnumerable<ServerKind> Alternate(int defaultRounds) =>
        from round in Enumerable.Range(0, Rounds ?? defaultRounds)
        from position in Enumerable.Range(0, Servers.Count)
        select Servers[(round + position) % Servers.Count];
}
