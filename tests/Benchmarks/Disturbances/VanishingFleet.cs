// SPDX-License-Identifier: Apache-2.0

using Raft.Benchmarks.Bystander;
using Raft.Benchmarks.Servers;

namespace Raft.Benchmarks.Disturbances;

/// <summary>A failover of a NAT gateway. The member has capacity for the fleet, but not for its old connections as well.</summary>
internal sealed class VanishingFleet : Disturbance
{
    private const int Agents = 1_200, MemoryMiB = 256;

    private readonly Fleet _vanishing = new(), _returning = new();

    public override string Name => "vanishing";

    public override string Title => "agents vanish and return";

    public override string Description =>
        $"{Agents:N0} agents fall silent, and return from new addresses. This server has `--memory-limit={MemoryMiB}MiB`.";

    public override Task StartAsync(MeasuredCluster cluster) =>
        cluster.StartAsync(_ => cluster.Kind.IsEtcd ? [] : [$"--memory-limit={MemoryMiB}MiB"]);

    public override Task PrepareAsync(Scene scene, CancellationToken end) => _vanishing.JoinAsync(scene, Agents, network: 1, end);

    public override async Task<long> RunAsync(Scene scene, CancellationToken end)
    {
        _vanishing.Agents.ForEach(static agent => agent.Vanish());
        await _returning.JoinAsync(scene, Agents, network: 2, end);
        return 1;
    }

    protected override async ValueTask CleanUpAsync()
    {
        await _vanishing.DisposeAsync();
        await _returning.DisposeAsync();
    }
}
