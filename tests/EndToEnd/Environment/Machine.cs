// SPDX-License-Identifier: Apache-2.0

namespace Raft.EndToEnd.Tests.Environment;

/// <summary>
/// Stops nodes and kills processes with the <c>cluster/cluster</c> script. Tests that use these operations are skipped unless the script
/// created the cluster.
/// </summary>
internal sealed class Machine(string repository)
{
    private const int Unsupported = 3;
    private readonly string _script = Path.Combine(repository, "tests/EndToEnd/cluster/cluster");

    /// <summary>Returns the cluster implementation: plain, kind or given.</summary>
    public async Task<string> GetImplementationAsync() => (await Command.RunAsync(_script, ["which"])).Trim();

    /// <summary>Kills the kubelet and all containers of a node.</summary>
    public Task StopNodeAsync(string node) => RunAsync("stop-node", node);

    public Task StartNodeAsync(string node) => RunAsync("start-node", node);

    /// <summary>Sends SIGKILL to the processes in a pod's containers.</summary>
    public Task KillAsync(string ns, string pod) => RunAsync("kill", ns, pod);

    /// <summary>Overwrites part of a datastore pod's write-ahead log, then kills its process.</summary>
    public Task DamageAsync(string ns, string pod) => RunAsync("damage", ns, pod);

    private async Task RunAsync(params string[] arguments)
    {
        try
        {
            await Command.RunAsync(_script, arguments);
        }
        catch (CommandFailedException failure) when (failure.Code == Unsupported)
        {
            Assert.Skip($"this cluster does not support '{string.Join(' ', arguments)}'");
        }
    }
}
