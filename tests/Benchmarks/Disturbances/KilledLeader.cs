// SPDX-License-Identifier: Apache-2.0

using Raft.Benchmarks.Bystander;

namespace Raft.Benchmarks.Disturbances;

internal sealed class KilledLeader : Disturbance
{
    public override string Name => "leader";

    public override string Title => "the leader is killed";

    public override string Description => "The leader is killed, and started again once a put succeeds. The clients use a follower.";

    public override bool UsesFollower => true;

    public override async Task<long> RunAsync(Scene scene, CancellationToken end)
    {
        await scene.Leader.Process!.KillAsync();
        await Scene.RetryAsync(() => scene.Busy.PutAsync(Scene.DisturbedPrefix, keys: 1, valueBytes: 1), end);
        await ReturningFollower.RestartAsync(scene, scene.Leader, end);
        return 1;
    }
}
