// SPDX-License-Identifier: Apache-2.0

using System.Text.Json;

namespace Raft.World.Tests;

/// <summary>A lab experiment.</summary>
internal sealed record Experiment(string Id, string Link, string Code, string? Violation)
{
    public static IReadOnlyList<Experiment> All { get; } = Read();

    public Scenario Scenario => Scenario.Parse(Link);

    public static Experiment Find(string id) => All.Single(experiment => experiment.Id == id);

    private static List<Experiment> Read()
    {
        using var file = typeof(Experiment).Assembly.GetManifestResourceStream("experiments.json")!;
        return JsonSerializer.Deserialize<List<Experiment>>(file, JsonSerializerOptions.Web)!;
    }
}
