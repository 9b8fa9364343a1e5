// SPDX-License-Identifier: Apache-2.0

using Raft.Server.Tests.BackgroundTasks;

namespace Raft.Server.Tests.Lifecycle;

/// <summary>A stop has ten seconds beyond its timeout. Here, a write to the disk takes longer.</summary>
[Trait("Needs", "programs")]
public sealed class HangingStopTests : IDisposable
{
    private readonly RefusingDisk _disk = new();

    [Theory]
    [Trait("Duration", "slow")]
    [InlineData(".wal", 3600, "closing the Raft log")]
    [InlineData(".sst", 15, "saving the store")]
    public async Task A_stop_that_hangs_logs_its_step_and_ends_once_the_store_is_saved(string file, int seconds, string step)
    {
        await using var cluster = await _disk.StartAsync("--shutdown-timeout=1s");
        var member = cluster.Members[0];
        var client = new BulkClient(cluster.GetChannel(member));
        var revision = await client.FillAsync("key", keys: 1, valueBytes: 10);
        _disk.Delay(file, seconds);
        using var put = client.Kv.PutAsync(new() { Key = BulkClient.Bytes("last") });
        await Until.TrueAsync("the member has the put", async () =>
        {
            var metrics = await Scrape.ReadAsync(member.MetricsUrl);
            return put.ResponseAsync.IsCompleted || metrics["etcd_server_proposals_pending"] > 0;
        });

        Assert.Equal(0, await member.Process!.TerminateAsync());

        Assert.Contains($"The stop is still {step}", member.Process.Output, StringComparison.Ordinal);
        await FreeSpaceGuideTests.ShellAsync($"rm -r '{member.DataDirectory}/log'");
        var salvage = await ServerCommand.RunAsync("snapshot", "salvage", member.DataDirectory, "--dry-run");
        Assert.Matches($@"Revision:\s+{revision + (put.ResponseAsync.IsCompletedSuccessfully ? 1 : 0)}\b", salvage.Output);
    }

    public void Dispose() => _disk.Dispose();
}
