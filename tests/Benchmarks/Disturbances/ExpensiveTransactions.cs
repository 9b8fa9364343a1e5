// SPDX-License-Identifier: Apache-2.0

using Raft.Benchmarks.Bystander;
using Raft.Protocol.Etcd;
using static Raft.Benchmarks.Store.StoreClient;

namespace Raft.Benchmarks.Disturbances;

internal sealed class ExpensiveTransactions() : BusyClients(8)
{
    private const int Keys = 200_000;

    private static readonly RangeRequest Compared = All(Scene.DisturbedPrefix);

    private static readonly TxnRequest Request = new()
    {
        Compare = { new Compare { Key = Compared.Key, RangeEnd = Compared.RangeEnd, Result = Compare.Types.CompareResult.Greater } },
        Success = { new RequestOp { RequestPut = new() { Key = Key($"{User.Busy.Prefix}result/", 0) } } },
    };

    public override string Name => "compare";

    public override string Title => "expensive transactions";

    public override string Description => $"{Clients} clients send transactions that compare {Keys:N0} keys and put one, for {Seconds} s.";

    public override Task PrepareAsync(Scene scene, CancellationToken end) =>
        scene.Busy.PutAsync(Scene.DisturbedPrefix, Keys, valueBytes: 16);

    protected override async Task SendAsync(Scene scene, int client, CancellationToken end) =>
        await scene.Busy.Kv.TxnAsync(Request, cancellationToken: end);
}
