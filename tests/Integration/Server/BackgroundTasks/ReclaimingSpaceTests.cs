// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using Google.Protobuf;
using Raft.Protocol.Etcd;

namespace Raft.Server.Tests.BackgroundTasks;

/// <summary>Verifies that members release the disk space of compacted revisions.</summary>
public sealed class ReclaimingSpaceTests
{
    private const int ValueBytes = 500_000;
    private const int Versions = 12;

    /// <summary>Allows for the newest version, which the compaction keeps.</summary>
    private const int CompactedBytesMax = 4 * ValueBytes;

    private static readonly ByteString Key = ByteString.CopyFromUtf8("a");

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_compaction_frees_space_without_a_defragment_request_while_the_NOSPACE_alarm_is_active()
    {
        await using var cluster = await LocalCluster.StartAsync(1);
        var member = cluster.Members[0];
        var kv = new KV.KVClient(cluster.GetChannel(member));
        var maintenance = new Maintenance.MaintenanceClient(cluster.GetChannel(member));
        var revision = await WriteVersionsAsync(kv);

        // Defragmenting moves the versions to the store's files, and discards the cached size.
        await maintenance.DefragmentAsync(new(), cancellationToken: Stop);
        await maintenance.AlarmAsync(
            new() { Action = AlarmRequest.Types.AlarmAction.Activate, Alarm = AlarmType.Nospace, MemberID = 7 }, cancellationToken: Stop);

        await kv.CompactAsync(new() { Revision = revision }, cancellationToken: Stop);

        await LocalCluster.WaitUntilAsync("the store has shrunk", member, async () =>
            (await maintenance.StatusAsync(new(), cancellationToken: Stop)).DbSize < CompactedBytesMax);
    }

    [Fact]
    public async Task Defragmenting_a_lagging_follower_frees_the_space_of_an_acknowledged_compaction()
    {
        // The long election timeout prevents an election on a loaded machine, which could fail the read barrier.
        await using var cluster = await LocalCluster.StartAsync(3, "--election-timeout=5000");
        var leader = await cluster.WaitForLeaderAsync();
        var follower = cluster.Members.First(member => member != leader);
        var kv = new KV.KVClient(cluster.GetChannel(leader));
        var maintenance = new Maintenance.MaintenanceClient(cluster.GetChannel(follower));
        await maintenance.StatusAsync(new(), cancellationToken: Stop);
        await follower.Process!.SuspendAsync();
        await kv.CompactAsync(new() { Revision = await WriteVersionsAsync(kv), Physical = true }, cancellationToken: Stop);

        var defragmenting = maintenance.DefragmentAsync(new(), cancellationToken: Stop);
        await follower.Process.ResumeAsync();
        await defragmenting;

        // A linearizable read ensures that the follower has received the data whose size is checked.
        await new KV.KVClient(cluster.GetChannel(follower)).RangeAsync(new() { Key = Key }, cancellationToken: Stop);
        Assert.InRange((await maintenance.StatusAsync(new(), cancellationToken: Stop)).DbSize, 0, CompactedBytesMax);
    }

    [Fact]
    public async Task Defragmentation_does_not_require_a_quorum()
    {
        await using var cluster = await LocalCluster.StartAsync(3);
        await Task.WhenAll(cluster.Members.Skip(1).Select(member => member.Process!.KillAsync()));

        await new Maintenance.MaintenanceClient(cluster.GetChannel(cluster.Members[0])).DefragmentAsync(new(), cancellationToken: Stop);
    }

    /// <summary>Overwrites one key repeatedly, and returns the last revision.</summary>
    private static async Task<long> WriteVersionsAsync(KV.KVClient kv)
    {
        var revision = 0L;
        for (var version = 0; version < Versions; version++)
        {
            var put = new PutRequest { Key = Key, Value = ByteString.CopyFrom(RandomNumberGenerator.GetBytes(ValueBytes)) };
            revision = (await kv.PutAsync(put, cancellationToken: Stop)).Header.Revision;
        }

        return revision;
    }
}
