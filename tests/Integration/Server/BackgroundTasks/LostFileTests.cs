// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Protocol.Etcd;
using Raft.Storage;

namespace Raft.Server.Tests.BackgroundTasks;

/// <summary>Removes files of running members.</summary>
public sealed class LostFileTests
{
    private static readonly ByteString Key = ByteString.CopyFromUtf8("key");

    [Fact]
    public async Task The_segments_survive_a_cleanup_of_logs()
    {
        await using var cluster = await LocalCluster.StartAsync(size: 1, "--hold-cluster-version");
        var member = cluster.Members[0];
        await Kv(cluster, member).PutAsync(new() { Key = Key });

        Array.ForEach(Find(member, "*.log"), File.Delete);
        await Kv(cluster, member).PutAsync(new() { Key = Key });
        await member.Process!.KillAsync();
        cluster.Restart(member);
        await cluster.WaitUntilReadyAsync();

        Assert.Equal(2, (await Kv(cluster, member).RangeAsync(new() { Key = Key })).Kvs[0].Version);
    }

    [Fact]
    public async Task Members_that_have_all_lost_their_logs_report_it_keep_serving_and_flush_their_stores()
    {
        await using var cluster = await LocalCluster.StartAsync(size: 3);
        var leader = await cluster.WaitForLeaderAsync();
        await Kv(cluster, leader).PutAsync(new() { Key = Key, Value = ByteString.CopyFromUtf8("<before>") });

        cluster.Members.ForEach(static member => Array.ForEach(Find(member, "*.wal"), File.Delete));

        await Until.TrueAsync("all report the loss", () => cluster.Members.TrueForAll(
            static member => member.Process!.Output.Contains(".wal' has been removed", StringComparison.Ordinal)));
        Assert.True(IsFlushed(leader, "<before>"u8));
        await Until.NoProblemAsync("a write", TimeSpan.FromMinutes(1), async stop =>
        {
            await Kv(cluster, leader).PutAsync(new() { Key = Key, Value = ByteString.CopyFromUtf8("<after>") }, cancellationToken: stop);
            return null;
        });
        await Until.TrueAsync("all have flushed it", () => cluster.Members.TrueForAll(static member => IsFlushed(member, "<after>"u8)));
        Assert.All(cluster.Members, static member => Assert.True(member.IsRunning, member.Process!.RecentOutput));
    }

    [Fact]
    public async Task Members_that_have_all_lost_their_stores_stay_up_although_their_next_flush_fails()
    {
        await using var cluster = await LocalCluster.StartAsync(size: 3, "--snapshot-count=1");
        var kv = Kv(cluster, await cluster.WaitForLeaderAsync());

        // A deletion could collide with a new file of the store.
        cluster.Members.ForEach(static member =>
            Directory.Move(Path.Combine(member.DataDirectory, DataDirectory.StoreName), member.DataDirectory + ".store"));

        await Until.TrueAsync("all report the loss", async () =>
        {
            await Record.ExceptionAsync(() => kv.PutAsync(new() { Key = Key }, deadline: DateTime.UtcNow.AddSeconds(1)).ResponseAsync);
            Assert.All(cluster.Members, static member => Assert.True(member.IsRunning, member.Process!.RecentOutput));
            return cluster.Members.TrueForAll(
                static member => member.Process!.Output.Contains("has been removed", StringComparison.Ordinal));
        });
    }

    [Theory]
    [InlineData("identity")]
    [InlineData("MANIFEST-*")]
    [InlineData("*.sst")]
    public async Task A_member_that_has_lost_a_file_leaves_the_others_their_quorum(string pattern)
    {
        await using var cluster = await LocalCluster.StartAsync(size: 3);
        var (member, other) = (cluster.Members[0], cluster.Members[1]);
        await new Maintenance.MaintenanceClient(cluster.GetChannel(member)).DefragmentAsync(new());

        Array.ForEach(Find(member, pattern), File.Delete);

        Assert.Equal(ServerCommand.DataDamaged, await member.Process!.WaitForExitAsync());
        Assert.Contains("has been removed", member.Process.Output, StringComparison.Ordinal);
        await Kv(cluster, other).PutAsync(new() { Key = Key });
    }

    private static string[] Find(LocalMember member, string pattern, string folder = "") =>
        Directory.GetFiles(Path.Combine(member.DataDirectory, folder), pattern, SearchOption.AllDirectories);

    private static bool IsFlushed(LocalMember member, ReadOnlySpan<byte> value)
    {
        foreach (var path in Find(member, "*.sst", DataDirectory.StoreName))
        {
            try
            {
                if (File.ReadAllBytes(path).AsSpan().IndexOf(value) >= 0)
                    return true;
            }
            catch (FileNotFoundException)
            {
                // A merge has replaced the file.
            }
        }

        return false;
    }

    private static KV.KVClient Kv(LocalCluster cluster, LocalMember member) => new(cluster.GetChannel(member));
}
