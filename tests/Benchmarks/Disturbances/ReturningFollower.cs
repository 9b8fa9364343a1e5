// SPDX-License-Identifier: Apache-2.0

using Raft.Benchmarks.Bystander;
using Raft.Benchmarks.Store;
using Raft.Processes;
using Raft.Protocol.Etcd;

namespace Raft.Benchmarks.Disturbances;

internal sealed class ReturningFollower : Disturbance
{
    private const int Keys = 100_000, ValueKiB = 1;

    public override string Name => "catch-up";

    public override string Title => "a follower catches up";

    public override string Description => $"A follower returns that has missed {Keys:N0} values of {ValueKiB} KiB.";

    /// <summary>Starts a stopped member, and waits until it serves a linearizable read.</summary>
    public static Task RestartAsync(Scene scene, LocalMember member, CancellationToken end)
    {
        scene.Cluster.Restart(member);
        return Scene.RetryAsync(
            async () =>
            {
                using var channel = (await User.Busy.LogInAsync(member.ClientUrl, end)).Channel;
                var get = new RangeRequest { Key = StoreClient.Key(Scene.DisturbedPrefix, 0) };
                await new KV.KVClient(channel).RangeAsync(get, cancellationToken: end);
            },
            end);
    }

    public override async Task PrepareAsync(Scene scene, CancellationToken end)
    {
        await FollowerOf(scene).Process!.TerminateAsync();
        await scene.Busy.PutAsync(Scene.DisturbedPrefix, Keys, ValueKiB << 10);
    }

    public override async Task<long> RunAsync(Scene scene, CancellationToken end)
    {
        await RestartAsync(scene, FollowerOf(scene), end);
        return 1;
    }

    private static LocalMember FollowerOf(Scene scene) => scene.Cluster.Members.First(member => member != scene.Leader);
}
