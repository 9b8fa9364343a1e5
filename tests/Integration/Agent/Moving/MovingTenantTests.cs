// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Tests.Harness;
using Raft.Agent.Tests.Mirroring;
using Raft.AgentApi;
using Raft.Client.Reading;
using Raft.Processes;
using Raft.Protocol.Etcd;
using static Raft.Agent.Tests.Mirroring.MirroredClusters;

namespace Raft.Agent.Tests.Moving;

/// <summary>Moves real API servers between clusters, as <c>docs/how-to/move-a-tenant.md</c> describes.</summary>
[Trait("Needs", "extras")]
public sealed class MovingTenantTests : IAsyncLifetime
{
    private LocalCluster _source = null!;
    private LocalCluster _target = null!;

    public async ValueTask InitializeAsync()
    {
        _source = await LocalCluster.StartAsync(1);
        _target = await LocalCluster.StartAsync(1);

        // As any cluster that has been in use, the source has more revisions than keys.
        await Parallel.ForAsync(
            0, 5_000, new ParallelOptions { MaxDegreeOfParallelism = 32 },
            async (_, stop) => await Keys(_source).PutAsync(new() { Key = Bytes("neighbour") }, cancellationToken: stop));
    }

    public async ValueTask DisposeAsync()
    {
        await _source.DisposeAsync();
        await _target.DisposeAsync();
    }

    [Fact]
    public async Task Without_a_raise_the_watchers_of_a_copied_tenant_miss_changes()
    {
        await using var tenant = await ControlPlane.StartAsync("a", _source);

        await MoveByCopyAsync(tenant);

        await tenant.AssertWatchersMissWritesAsync();
    }

    [Fact]
    public async Task After_one_raise_two_tenants_are_copied_and_the_second_does_not_disturb_the_first()
    {
        await using var first = await ControlPlane.StartAsync("a", _source);
        await using var second = await ControlPlane.StartAsync("b", _source);
        Assert.Contains("Raised the revision", await RaiseRun.AboveAsync(_target, _source));

        await MoveByCopyAsync(first);

        await first.AssertConvergesAsync();
        Assert.All(first.Watchers, watcher => Assert.True(watcher.Lists > 1));
        var key = Bytes($"{first.Prefix}own/key");
        var good = (await Keys(_target).PutAsync(new() { Key = key, Value = Bytes("good") })).Header.Revision;
        await Keys(_target).DeleteRangeAsync(new() { Key = key });
        var before = first.Watchers.Select(watcher => (watcher.Lists, watcher.Watches)).ToList();

        Assert.Contains("needs no raise", await RaiseRun.AboveAsync(_target, _source));
        await MoveByCopyAsync(second);

        await second.AssertConvergesAsync();
        await first.AssertConvergesAsync();
        Assert.Equal(before, first.Watchers.Select(watcher => (watcher.Lists, watcher.Watches)));
        await CommandRun.OfAsync(
            new() { ["ETCDCTL_ENDPOINTS"] = _target.Endpoints, ["RAFT_AGENT_SCRATCH_DIR"] = _target.Folder },
            ["rollback", "--prefix", $"{first.Prefix}own/", "--revision", $"{good}", "--yes"]);
        Assert.Equal(Bytes("good"), Assert.Single((await Keys(_target).RangeAsync(new() { Key = key })).Kvs).Value);
    }

    [Fact]
    public async Task The_mirror_moves_a_tenant()
    {
        await using var tenant = await ControlPlane.StartAsync("a", _source);

        await MirrorAsync(tenant, tenant.Prefix);
        await tenant.RestartOnAsync(_target);

        await tenant.AssertConvergesAsync();
    }

    [Theory]
    [InlineData("configmaps")]
    [InlineData("events")]
    public async Task The_mirror_moves_one_resource(string resource)
    {
        await using var tenant = await ControlPlane.StartAsync("a", _source);
        var prefix = $"{tenant.Prefix}{resource}/";

        await MirrorAsync(tenant, prefix);
        var left = await CountAsync(_source, prefix);
        await tenant.RestartOnAsync(_source, $"--etcd-servers-overrides=/{resource}#{_target.Endpoints}");

        await tenant.AssertConvergesAsync();
        Assert.True(await CountAsync(_target, prefix) > left, "the new objects are not in the target");
    }

    private static KV.KVClient Keys(LocalCluster cluster) => new(cluster.GetChannel(cluster.Members[0]));

    private static RangeRequest RangeOf(string prefix) =>
        new() { Key = KeyInterval.FromPrefix(prefix).Start, RangeEnd = KeyInterval.FromPrefix(prefix).End };

    private static async Task<long> CountAsync(LocalCluster cluster, string prefix) =>
        (await Keys(cluster).RangeAsync(RangeOf(prefix))).Count;

    /// <summary>Copies as Kamaji does: with one read, and one put per key.</summary>
    private async Task MoveByCopyAsync(ControlPlane tenant)
    {
        await tenant.Server.StopAsync();
        foreach (var pair in (await Keys(_source).RangeAsync(RangeOf(tenant.Prefix))).Kvs)
            await Keys(_target).PutAsync(new() { Key = pair.Key, Value = pair.Value });
        await tenant.RestartOnAsync(_target);
    }

    /// <summary>Follows the running tenant, then stops its API server, and cuts over.</summary>
    private async Task MirrorAsync(ControlPlane tenant, string prefix)
    {
        var task = new MirrorTask(BackupScenario.Access(_source.Members), BackupScenario.Access(_target.Members)) { Prefix = prefix };
        await using (var mirror = new RunningMirror(task))
        {
            await mirror.WaitForRevisionAsync(1);
            await tenant.WaitForWritesAsync();
            await tenant.Server.StopAsync();
        }

        await RunningMirror.CompleteAsync(task with { Cutover = true });
    }
}
