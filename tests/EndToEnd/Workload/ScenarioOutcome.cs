// SPDX-License-Identifier: Apache-2.0

namespace Raft.EndToEnd.Tests.Workload;

/// <summary>The result of a scenario, as observed by a client. Each outcome is one row in the results table.</summary>
internal sealed record ScenarioOutcome
{
    public required string Scenario { get; init; }

    public required int Members { get; init; }

    public required int LeadershipChanges { get; init; }

    public required TimeSpan LongestGap { get; init; }

    public required long FailedRequests { get; init; }

    public required long FailedWrites { get; init; }

    public required int Acknowledged { get; init; }

    /// <summary>The number of acknowledged writes that are missing on a member.</summary>
    public required int Lost { get; init; }

    public required TimeSpan Duration { get; init; }

    /// <summary>Descriptions of lost writes, stale reads and hash mismatches.</summary>
    public required IReadOnlyList<string> Inconsistencies { get; init; }

    /// <summary>The number of failed requests for each reason.</summary>
    public required IReadOnlyDictionary<string, int> Failures { get; init; }
}
