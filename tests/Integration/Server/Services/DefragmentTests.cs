// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;
using Raft.Server.Tests.BackgroundTasks;

namespace Raft.Server.Tests.Services;

public sealed class DefragmentTests
{
    [Fact]
    public async Task A_defragmentation_that_cannot_rewrite_a_file_returns_an_error()
    {
        await using var cluster = await LocalCluster.StartAsync(1);
        var channel = cluster.GetChannel(cluster.Members[0]);
        var (kv, maintenance) = (new KV.KVClient(channel), new Maintenance.MaintenanceClient(channel));
        for (var i = 0; i < 9; i++)
        {
            await kv.PutAsync(new() { Key = ByteString.CopyFromUtf8($"{i}"), Value = FreeSpaceGuideTests.Incompressible(100_000) });
        }

        await maintenance.DefragmentAsync(new());
        var table = new DirectoryInfo(cluster.Folder).GetFiles("*.sst", SearchOption.AllDirectories).MaxBy(file => file.Name)!;
        using (var file = File.OpenHandle(table.FullName, FileMode.Open, FileAccess.Write, FileShare.ReadWrite))
        {
            RandomAccess.Write(file, "damage"u8, table.Length / 2);
        }

        var error = await Assert.ThrowsAsync<RpcException>(() => maintenance.DefragmentAsync(new()).ResponseAsync);

        Assert.Equal(StatusCode.Internal, error.StatusCode);
        Assert.Contains("the defragmentation failed: Cannot rewrite the store", error.Status.Detail, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Needs", "programs")]
    public async Task A_defragmentation_outlasts_a_short_lack_of_room()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess, "mounting a file system needs root");
        await using var cluster = new LocalCluster(ServerProgram.Raft, 1);
        var (member, folder) = (cluster.Members[0], cluster.Members[0].DataDirectory);
        await FreeSpaceGuideTests.ShellAsync($"mkdir -p '{folder}'; mount -t tmpfs -o size=256m,mode=700 tmpfs '{folder}'");
        try
        {
            cluster.StartAll();
            await cluster.WaitForLatestVersionAsync();
            var channel = cluster.GetChannel(member);
            var (kv, maintenance) = (new KV.KVClient(channel), new Maintenance.MaintenanceClient(channel));
            for (var i = 0; i < 40; i++)
                await kv.PutAsync(new() { Key = ByteString.CopyFromUtf8($"{i}"), Value = FreeSpaceGuideTests.Incompressible(1_000_000) });
            await maintenance.DefragmentAsync(new());
            await FreeSpaceGuideTests.ShellAsync($"fallocate -l {new DriveInfo(folder).AvailableFreeSpace - (6 << 20)} '{folder}/filler'");

            using var call = maintenance.DefragmentAsync(new());
            await Until.TrueAsync("it lacks room", () => member.Process!.Output.Contains("Defragmenting", StringComparison.Ordinal));
            File.Delete($"{folder}/filler");

            await call;
        }
        finally
        {
            await FreeSpaceGuideTests.ShellAsync($"umount --lazy '{folder}'");
        }
    }
}
