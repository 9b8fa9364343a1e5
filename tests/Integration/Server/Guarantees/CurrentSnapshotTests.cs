// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Protocol.Etcd;
using static Raft.Server.Tests.Guarantees.MemberCalls;

namespace Raft.Server.Tests.Guarantees;

public sealed class CurrentSnapshotTests
{
    [Fact]
    public async Task A_snapshot_of_a_lagging_member_contains_the_last_acknowledged_write()
    {
        await using var cluster = await LocalCluster.StartAsync(3);
        var leader = await cluster.WaitForLeaderAsync();
        var follower = cluster.Members.First(member => member != leader);
        var (writer, reader) = (new MemberCalls(cluster, leader), new MemberCalls(cluster, follower));
        for (var round = 0; round < 3; round++)
        {
            await reader.ListAllAsync();
            await follower.Process!.SuspendAsync();
            var revision = 0L;
            for (var count = 0; count < 40; count++)
                revision = await writer.WriteAsync(Put("key", new string('x', 100_000)));

            var saving = SaveAsync(reader);
            await follower.Process.ResumeAsync();

            Assert.Equal(revision, await saving);
        }
    }

    [Fact]
    public async Task A_member_without_a_quorum_saves_what_it_has_and_logs_that()
    {
        await using var cluster = await LocalCluster.StartAsync(2);
        var survivor = new MemberCalls(cluster, cluster.Members[0]);
        var revision = await survivor.WriteAsync(Put("key"));
        await cluster.Members[1].Process!.KillAsync();

        Assert.Equal(revision, await SaveAsync(survivor));

        await Until.TrueAsync("the warning", () => cluster.Members[0].Process!.Output.Contains("can lack the latest writes"));
    }

    /// <summary>Returns the revision of the snapshot.</summary>
    private static async Task<long> SaveAsync(MemberCalls member)
    {
        using var call = new Maintenance.MaintenanceClient(member.Channel).Snapshot(new());
        var file = Path.GetTempFileName();
        try
        {
            await foreach (var part in call.ResponseStream.ReadAllAsync())
                await File.AppendAllBytesAsync(file, part.Blob.Memory);
            var (_, status) = await ServerCommand.RunAsync("snapshot", "status", file, "-w", "json");
            return (long)System.Text.Json.Nodes.JsonNode.Parse(status)!["revision"]!;
        }
        finally
        {
            File.Delete(file);
        }
    }
}
