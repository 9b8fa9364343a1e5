// SPDX-License-Identifier: Apache-2.0

using System.Net;

namespace Raft.EndToEnd.Tests.Environment;

/// <summary>
/// Stops nodes and kills processes with the <c>cluster/cluster</c> script. Tests that use these operations are skipped unless the script
/// created the cluster.
/// </summary>
internal sealed class Machine(string repository)
{
    private const int Unsupported = 3;
    private readonly string _script = Path.Combine(repository, "operator/deploy/cluster/cluster");

    /// <summary>Returns the cluster implementation: plain, kind or given.</summary>
    public async Task<string> GetImplementationAsync() => (await Command.RunAsync(_script, ["which"])).Trim();

    /// <summary>Kills the kubelet and all containers of a node.</summary>
    public Task StopNodeAsync(string node) => RunAsync("stop-node", node);

    /// <summary>Disconnects a node from the network until <see cref="StartNodeAsync"/> is called.</summary>
    public Task IsolateNodeAsync(string node) => RunAsync("isolate-node", node);

    public Task StartNodeAsync(string node) => RunAsync("start-node", node);

    /// <summary>Sends SIGKILL to the processes in a pod's containers.</summary>
    public Task KillAsync(string ns, string pod) => RunAsync("kill", ns, pod);

    /// <summary>Overwrites part of a datastore pod's write-ahead log, then kills its process.</summary>
    public Task DamageAsync(string ns, string pod) => RunAsync("damage", ns, pod);

    /// <summary>Overwrites part of each store file of a datastore pod, which keeps running.</summary>
    public Task DamageStoreAsync(string ns, string pod) => RunAsync("damage-store", ns, pod);

    /// <summary>Deletes the write-ahead log of a datastore pod, which keeps running.</summary>
    public Task RemoveLogAsync(string ns, string pod) => RunAsync("remove-log", ns, pod);

    /// <summary>Makes the syncs of a pod hang until <see cref="ResumeDiskAsync"/> is called.</summary>
    public Task StallDiskAsync(string ns, string pod) => RunAsync("stall-disk", ns, pod);

    public Task ResumeDiskAsync(string ns, string pod) => RunAsync("resume-disk", ns, pod);

    /// <summary>Drops a datastore pod's peer traffic until <see cref="UnblockPeersAsync"/> is called.</summary>
    public Task BlockPeersAsync(string ns, string pod) => RunAsync("block", ns, pod);

    public Task UnblockPeersAsync(string ns, string pod) => RunAsync("unblock", ns, pod);

    /// <summary>Returns the address at which pods reach this machine.</summary>
    public async Task<IPAddress> GetHostAddressAsync() => IPAddress.Parse((await RunAsync("host-address")).Trim());

    private async Task<string> RunAsync(params string[] arguments)
    {
        try
        {
            return await Command.RunAsync(_script, arguments);
        }
        catch (CommandFailedException failure) when (failure.Code == Unsupported)
        {
            throw Xunit.Sdk.SkipException.ForSkip($"this cluster does not support '{string.Join(' ', arguments)}'");
        }
    }
}
