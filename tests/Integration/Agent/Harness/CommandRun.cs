// SPDX-License-Identifier: Apache-2.0

using System.Text.Json.Nodes;
using Raft.Agent.Commands;

namespace Raft.Agent.Tests.Harness;

/// <summary>The outcome of one <c>raft-agent</c> command in the test process.</summary>
internal sealed record CommandRun(int ExitCode, string Output, string Error)
{
    public JsonNode Json => JsonNode.Parse(Output)!;

    public static async Task<CommandRun> OfAsync(Dictionary<string, string> variables, string[] arguments, int? expected = 0)
    {
        using StringWriter output = new(), error = new();
        var code = await AgentCommand.RunAsync(arguments, variables, output, error, TestContext.Current.CancellationToken);
        Assert.True(expected is null || code == expected, $"{string.Join(' ', arguments)} exited with {code}: {error}{output}");
        return new(code, output.ToString(), error.ToString());
    }

    /// <summary>Returns the variables that point a command to a scenario's cluster and folder.</summary>
    public static Dictionary<string, string> VariablesOf(BackupScenario scenario) => new()
    {
        ["ETCDCTL_ENDPOINTS"] = scenario.Cluster.Endpoints,
        ["RAFT_AGENT_STORE"] = scenario.Store.Volume!.Path,
        ["RAFT_AGENT_CLUSTER"] = scenario.Location.Name,
        ["RAFT_AGENT_SCRATCH_DIR"] = scenario.Cluster.Folder,
    };
}
