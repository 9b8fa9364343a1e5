// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;

namespace Raft.Server.Tests.BackgroundTasks;

public sealed class CompressionTests
{
    private const int ValueBytes = 500_000;
    private const int Values = 20;
    private const int DataBytes = Values * ValueBytes;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Changes_neither_the_size_nor_the_hash()
    {
        await using var cluster = await LocalCluster.StartAsync(1);
        var (member, maintenance) = (cluster.Members[0], new Maintenance.MaintenanceClient(cluster.GetChannel(cluster.Members[0])));
        for (var number = 0; number < Values; number++)
            await PutZerosAsync(cluster, number);
        var hash = (await maintenance.HashKVAsync(new(), cancellationToken: Stop)).Hash;

        await LocalCluster.WaitUntilAsync("the values are compressed", member, async () =>
        {
            await maintenance.DefragmentAsync(new(), cancellationToken: Stop);
            return (await Scrape.ReadAsync(member.MetricsUrl))["raft_server_store_disk_bytes"] < DataBytes / 10
                && GetFileBytes(member) < DataBytes / 10;
        });

        Assert.InRange((await maintenance.StatusAsync(new(), cancellationToken: Stop)).DbSize, DataBytes, DataBytes * 1.1);
        Assert.Equal(hash, (await maintenance.HashKVAsync(new(), cancellationToken: Stop)).Hash);
    }

    [Fact]
    public async Task Zeros_gain_no_advantage_under_the_quota()
    {
        await using var cluster = await LocalCluster.StartAsync(1, $"--quota-backend-bytes={DataBytes}");
        var (member, maintenance) = (cluster.Members[0], new Maintenance.MaintenanceClient(cluster.GetChannel(cluster.Members[0])));

        // Each value is in a compressed file before the next one is written, so the write buffers cannot raise the alarm.
        var written = 0;
        var error = await Assert.ThrowsAsync<RpcException>(async () =>
        {
            for (; written < 2 * Values; written++)
            {
                await PutZerosAsync(cluster, written);
                await maintenance.DefragmentAsync(new(), cancellationToken: Stop);
                await LocalCluster.WaitUntilAsync("the member has compared its size with the quota", member, async () =>
                    await maintenance.StatusAsync(new(), cancellationToken: Stop) is var status
                    && (status.DbSize <= DataBytes || status.Errors.Count > 0));
            }
        });

        Assert.Equal("etcdserver: mvcc: database space exceeded", error.Status.Detail);
        Assert.InRange(written, Values - 4, Values);
        Assert.InRange(GetFileBytes(member), 1, DataBytes / 10);
    }

    private static long GetFileBytes(LocalMember member) =>
        StoreFiles.List(member.DataDirectory).Sum(static path => new FileInfo(path) is { Exists: true } file ? file.Length : 0);

    private static async Task PutZerosAsync(LocalCluster cluster, int number)
    {
        var put = new PutRequest { Key = ByteString.CopyFromUtf8($"{number}"), Value = ByteString.CopyFrom(new byte[ValueBytes]) };
        await new KV.KVClient(cluster.GetChannel(cluster.Members[0])).PutAsync(put, cancellationToken: Stop);
    }
}
