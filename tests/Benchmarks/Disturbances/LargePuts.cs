// SPDX-License-Identifier: Apache-2.0

using Raft.Benchmarks.Bystander;
using static Raft.Benchmarks.Store.StoreClient;

namespace Raft.Benchmarks.Disturbances;

internal sealed class LargePuts() : BusyClients(64)
{
    private const int ValueBytes = 500_000;

    public override string Name => "put";

    public override string Title => "large puts";

    public override string Description => $"{Clients} clients put {ValueBytes / 1000} kB for {Seconds} s.";

    protected override async Task SendAsync(Scene scene, int client, CancellationToken end) =>
        await scene.Busy.Kv.PutAsync(new() { Key = Key(Scene.DisturbedPrefix, client), Value = Value(ValueBytes) }, cancellationToken: end);
}
