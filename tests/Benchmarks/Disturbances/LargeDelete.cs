// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Benchmarks.Bystander;
using Raft.Protocol.Etcd;

namespace Raft.Benchmarks.Disturbances;

internal class LargeDelete : Disturbance
{
    protected static readonly string KeptPrefix = $"{User.Busy.Prefix}kept/";

    private const int Keys = 100_000;

    /// <summary>The snapshot's view of the store outlasts the delete, as it does for a large store.</summary>
    private static readonly TimeSpan SnapshotPause = TimeSpan.FromSeconds(2);

    public override string Name => "delete";

    public override string Title => "a large delete";

    public override string Description => $"{Keys:N0} small keys are deleted while a snapshot is being saved, and then compacted.";

    public override async Task PrepareAsync(Scene scene, CancellationToken end)
    {
        await scene.Busy.PutAsync(KeptPrefix, 8_000, valueBytes: 2_000);
        await new Maintenance.MaintenanceClient(scene.Root.Channel).DefragmentAsync(new(), cancellationToken: end);
        await scene.Busy.PutAsync(Scene.DisturbedPrefix, Keys, valueBytes: 20);
    }

    public override async Task<long> RunAsync(Scene scene, CancellationToken end)
    {
        using var snapshot = new Maintenance.MaintenanceClient(scene.Root.Channel).Snapshot(new(), cancellationToken: end);
        await snapshot.ResponseStream.MoveNext(end);
        var all = Store.StoreClient.All(Scene.DisturbedPrefix);
        var deleted = await scene.Busy.Kv.DeleteRangeAsync(new() { Key = all.Key, RangeEnd = all.RangeEnd }, cancellationToken: end);
        await Task.Delay(SnapshotPause, end);
        await snapshot.ResponseStream.ReadAllAsync(end).CountAsync(end);
        await scene.Root.Kv.CompactAsync(new() { Revision = deleted.Header.Revision, Physical = true }, cancellationToken: end);
        return 1;
    }
}
