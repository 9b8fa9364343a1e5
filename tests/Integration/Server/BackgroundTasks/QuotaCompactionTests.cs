// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;

namespace Raft.Server.Tests.BackgroundTasks;

public sealed class QuotaCompactionTests
{
    private const int QuotaBytes = 32 << 20, ValueBytes = 64 << 10, ValuesPerQuota = QuotaBytes / ValueBytes;

    private static readonly string[] Flags = [$"--quota-backend-bytes={QuotaBytes}", "--quota-compaction"];

    [Fact]
    [Trait("Duration", "slow")]
    public async Task Overwrites_of_many_times_the_quota_never_fail_and_keep_most_of_the_history_that_fits()
    {
        await using var cluster = await LocalCluster.StartAsync(3, Flags);
        var keys = new KV.KVClient(cluster.GetChannel(cluster.Members[0]));

        var revision = await PutAsync(keys, 8 * ValuesPerQuota, distinctKeys: 10);

        Assert.Single((await keys.RangeAsync(new() { Key = Key(0), Revision = revision - (ValuesPerQuota / 2) })).Kvs);
        var oldest = await Assert.ThrowsAsync<RpcException>(() => keys.RangeAsync(new() { Key = Key(0), Revision = 2 }).ResponseAsync);
        Assert.Equal(StatusCode.OutOfRange, oldest.StatusCode);
    }

    [Theory]
    [Trait("Duration", "slow")]
    [InlineData("--auto-compaction-retention=1h", true)]
    [InlineData("--auto-compaction-mode=revision --auto-compaction-retention=100000", true)]
    [InlineData("--auto-compaction-retention=1h --quota-compaction=false", false)]
    [InlineData("--auto-compaction-retention=0", false)]
    public async Task A_retention_yields_to_a_full_store_unless_that_is_turned_off(string flags, bool yields)
    {
        await using var cluster = await LocalCluster.StartAsync(1, [$"--quota-backend-bytes={QuotaBytes}", .. flags.Split(' ')]);
        var keys = new KV.KVClient(cluster.GetChannel(cluster.Members[0]));

        var error = await Record.ExceptionAsync(() => PutAsync(keys, 3 * ValuesPerQuota, distinctKeys: 10));

        var detail = error is RpcException rpc ? rpc.Status.Detail : error?.Message;
        Assert.Equal(yields ? null : "etcdserver: mvcc: database space exceeded", detail);
    }

    [Fact]
    public async Task Keys_beyond_the_quota_still_raise_the_alarm()
    {
        await using var cluster = await LocalCluster.StartAsync(1, Flags);
        var keys = new KV.KVClient(cluster.GetChannel(cluster.Members[0]));

        var error = await Assert.ThrowsAsync<RpcException>(() => PutAsync(keys, 20 * ValuesPerQuota, distinctKeys: int.MaxValue));

        Assert.Equal("etcdserver: mvcc: database space exceeded", error.Status.Detail);
        Assert.Single((await keys.RangeAsync(new() { Key = Key(0), Revision = 2 })).Kvs);
    }

    private static ByteString Key(int number) => ByteString.CopyFromUtf8($"key/{number}");

    /// <summary>Returns the revision of the last put.</summary>
    private static async Task<long> PutAsync(KV.KVClient keys, int count, int distinctKeys)
    {
        var revision = 0L;
        for (var number = 0; number < count; number++)
        {
            var value = ByteString.CopyFrom(RandomNumberGenerator.GetBytes(ValueBytes));
            revision = (await keys.PutAsync(new() { Key = Key(number % distinctKeys), Value = value })).Header.Revision;
        }

        return revision;
    }
}
