// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.KeyValue;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Server.Tests.Snapshots;

/// <summary>A single etcd member whose data can be compared with a store.</summary>
internal sealed class EtcdInstance : IAsyncDisposable
{
    private static readonly ByteString AllKeys = ByteString.CopyFrom(0);

    private readonly LocalCluster _cluster =
        new(ServerProgram.Etcd.With("--unsafe-no-fsync", "--log-level=warn", "--heartbeat-interval=10", "--election-timeout=50"), 1);

    public ChannelBase Channel => _cluster.GetChannel(Member);

    private LocalMember Member => _cluster.Members[0];

    private KV.KVClient Keys => new(_cluster.GetChannel(Member));

    private Lease.LeaseClient Leases => new(_cluster.GetChannel(Member));

    /// <summary>Checks the integrity of a snapshot and restores it, both with etcdutl.</summary>
    public async Task RestoreAsync(string file, params string[] flags)
    {
        await RunUtilityAsync("snapshot", "status", file);
        await RunUtilityAsync(
        [
            "snapshot", "restore", file, $"--name={Member.Name}", $"--data-dir={Member.DataDirectory}",
            $"--initial-cluster={Member.Name}={Member.PeerUrl}", $"--initial-advertise-peer-urls={Member.PeerUrl}", .. flags,
        ]);
    }

    public async Task StartAsync()
    {
        _cluster.StartAll();
        await _cluster.WaitUntilReadyAsync();
    }

    public Task ApplyAsync(Command command) => RandomHistory.SendAsync(command, _cluster.GetChannel(Member).CreateCallInvoker());

    public Task SaveAsync(string path) => SaveAsync(Channel, path);

    public static async Task SaveAsync(ChannelBase server, string path)
    {
        await using var file = File.Create(path);
        using var call = new Maintenance.MaintenanceClient(server).Snapshot(new());
        await foreach (var chunk in call.ResponseStream.ReadAllAsync())
            await file.WriteAsync(chunk.Blob.Memory);
    }

    /// <summary>Compares the revision, the compacted revision, all keys at every revision, and the leases with their keys.</summary>
    public async Task AssertEqualAsync(KeyValueStore store)
    {
        using var view = store.OpenView();
        for (var revision = Math.Max(1, view.CompactedRevision - 1); revision <= view.Revision + 1; revision++)
        {
            var request = new RangeRequest { Key = AllKeys, RangeEnd = AllKeys, Revision = revision };
            var (own, call) = (view.Range(request), Keys.RangeAsync(request).ResponseAsync);
            if (own.Error is { } error)
                Assert.Equal(error.Message, (await Assert.ThrowsAsync<RpcException>(() => call)).Status.Detail);
            else
                Assert.True((await call).Kvs.Equals(own.Response!.Kvs), $"The keys differ at revision {revision}.");
        }

        var ids = (await Leases.LeaseLeasesAsync(new())).Leases.Select(lease => lease.ID);
        Assert.Equal(ids.Order(), view.Leases().Select(lease => lease.Id));
        foreach (var (id, ttl, _) in view.Leases())
        {
            var lease = await Leases.LeaseTimeToLiveAsync(new() { ID = id, Keys = true });
            Assert.Equal(lease.GrantedTTL, ttl);
            Assert.Equal(lease.Keys.Select(key => Convert.ToHexString(key.Span)).Order(), view.LeaseKeys(id).Select(Convert.ToHexString));
        }
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    private static async Task RunUtilityAsync(params string[] arguments)
    {
        await using var process = ChildProcess.Start(Path.Combine(EtcdRelease.Folder, "etcdutl"), arguments);
        Assert.True(await process.WaitForExitAsync() == 0, process.RecentOutput);
    }
}
