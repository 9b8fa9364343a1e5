// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Benchmarks.Bystander;
using Raft.Benchmarks.ControlPlane;
using Raft.Benchmarks.Store;

namespace Raft.Benchmarks.Disturbances;

internal sealed class ChangingFleet : Disturbance
{
    private const int Agents = 1_000, ChangesPerSecond = 20, Seconds = 5, ValueBytes = 300;
    private const byte Ordinary = 0xFE, Final = 0xFF;

    private readonly Fleet _fleet = new();

    public override string Name => "fleet";

    public override string Title => "many agents watch one key";

    public override string Description =>
        $"{Agents:N0} agents, each with its own connection, watch a key that changes {ChangesPerSecond} times per second for {Seconds} s.";

    public override Task PrepareAsync(Scene scene, CancellationToken end) => _fleet.JoinAsync(scene, Agents, network: 1, end);

    public override async Task<long> RunAsync(Scene scene, CancellationToken end)
    {
        using (var over = new CancellationTokenSource(TimeSpan.FromSeconds(Seconds)))
            await new FixedRate(ChangesPerSecond, () => PutAsync(Ordinary)).RunAsync(over.Token);
        await PutAsync(Final);
        await _fleet.WaitForAllAsync(static agent => agent.LastValueByte == Final, end);
        return 1;

        async Task PutAsync(byte content)
        {
            var value = ByteString.CopyFrom([.. Enumerable.Repeat(content, ValueBytes)]);
            await scene.Busy.Kv.PutAsync(new() { Key = StoreClient.Key(Scene.DisturbedPrefix, 0), Value = value }, cancellationToken: end);
        }
    }

    protected override ValueTask CleanUpAsync() => _fleet.DisposeAsync();
}
