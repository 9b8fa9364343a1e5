// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.Etcd;

namespace Raft.Server.Tests.Limits;

public sealed class LargeCompactionTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [Trait("Duration", "slow")]
    [InlineData(20_000, 1_024, true, false)]
    [InlineData(20_000, 1_024, false, true)]
    [InlineData(45_000, 400, true, true)]
    [InlineData(45_000, 400, false, false)]
    public async Task The_files_of_a_large_delete_disappear_after_its_compaction(
        int keys, int valueBytes, bool isLatestRevision, bool wasMerged)
    {
        await using var cluster = await LocalCluster.StartAsync(1);
        await cluster.WaitForLatestVersionAsync();
        var (member, channel) = (cluster.Members[0], cluster.GetChannel(cluster.Members[0]));
        var (client, maintenance) = (new BulkClient(channel), new Maintenance.MaintenanceClient(channel));
        await client.FillAsync("a/", keys, valueBytes);
        await client.FillAsync("b/", keys: 100, valueBytes);
        var deleted = (await client.DeleteAsync("a/")).Header.Revision;
        var later = await client.FillAsync("c/", keys: 1, valueBytes);
        if (wasMerged)
            await maintenance.DefragmentAsync(new(), cancellationToken: Stop);

        await client.Kv.CompactAsync(new() { Revision = isLatestRevision ? later : deleted }, cancellationToken: Stop);

        await LocalCluster.WaitUntilAsync("the store has shrunk", member, async () =>
            (await maintenance.StatusAsync(new(), cancellationToken: Stop)).DbSize < keys * valueBytes / 3
            && Directory.GetFiles(member.DataDirectory, "*.trash", SearchOption.AllDirectories) is []);
        Assert.Equal((0, 100), (await client.CountAsync("a/"), await client.CountAsync("b/")));
        Assert.DoesNotContain("it contains garbage", member.Process!.Output, StringComparison.Ordinal);
    }
}
