// SPDX-License-Identifier: Apache-2.0

namespace Raft.Differential.Tests.Scenarios;

/// <summary>A scripted comparison of both servers, for behaviour that random requests to a single member cannot exercise.</summary>
/// <param name="Name">The scenario's name in the report.</param>
/// <param name="RunAsync">Starts the servers and compares them.</param>
internal sealed record ComparisonScenario(string Name, Func<ScenarioReport, Task> RunAsync)
{
    public static IReadOnlyList<ComparisonScenario> All { get; } =
    [
        new("learners", LearnerScenario.RunAsync),
        new("keep-alives and authentication", KeepAliveScenario.RunAsync),
        new("start revisions of watches", WatchStartScenario.RunAsync),
        new("metadata", MetadataScenario.RunAsync),
        new("ends of connections", ConnectionScenario.RunAsync),
    ];
}

/// <summary>The result of a scenario.</summary>
internal sealed class ScenarioReport
{
    public int Comparisons { get; private set; }

    /// <summary>The number of occurrences of each known difference.</summary>
    public SortedDictionary<string, int> KnownDifferences { get; } = [];

    /// <summary>Unknown differences, and known differences that no longer occur.</summary>
    public List<string> Problems { get; } = [];

    /// <summary>Compares two results.</summary>
    /// <param name="request">A description of the request to show in the report.</param>
    /// <param name="etcd">The result from etcd.</param>
    /// <param name="raft">The result from this server.</param>
    /// <param name="difference">The name of the expected difference; see <see cref="Comparison.KnownDifference.InScenarios"/>.</param>
    public void Compare(string request, string etcd, string raft, string? difference = null)
    {
        Comparisons++;
        if (etcd != raft && difference is not null)
            KnownDifferences[difference] = KnownDifferences.GetValueOrDefault(difference) + 1;
        else if (etcd != raft || difference is not null)
            Problems.Add(
                $"{request}\n  etcd: {etcd}\n  raft: {raft}{(difference is null ? "" : $"\n  expected the difference '{difference}'")}");
    }
}
