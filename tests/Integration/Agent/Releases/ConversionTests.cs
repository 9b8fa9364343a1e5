// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using Google.Protobuf;
using Raft.Processes;
using Raft.Protocol.Etcd;

namespace Raft.Agent.Tests.Releases;

/// <summary>Converts a store of format 4 in a real server.</summary>
public sealed class ConversionTests
{
    private const string Converted = "Converted the store to format 5";
    private const int DataBytes = 40 << 20;

    [Fact]
    public Task Survives_kills_and_never_holds_the_data_twice() => ConvertAsync(ServerProgram.Raft.With("--hold-cluster-version"));

    [Fact]
    [Trait("Needs", "releases")]
    public Task Converts_the_data_of_the_second_release() => ConvertAsync(new Release(Release.Second).Server);

    private static async Task ConvertAsync(ServerProgram writer)
    {
        await using var cluster = await LocalCluster.StartAsync(writer, size: 1);
        var member = cluster.Members[0];
        var kv = new KV.KVClient(cluster.GetChannel(member));
        var maintenance = new Maintenance.MaintenanceClient(cluster.GetChannel(member));
        for (var key = 0; key < DataBytes >> 17; key++)
            await kv.PutAsync(new() { Key = Key($"{key}"), Value = ByteString.CopyFrom(RandomNumberGenerator.GetBytes(1 << 17)) });
        await kv.DeleteRangeAsync(new() { Key = Key("7") });
        await maintenance.DefragmentAsync(new());
        var hash = (await maintenance.HashKVAsync(new())).Hash;

        await RestartAsync(quotaBytes: DataBytes + (2 << 20), until: "more bytes of free space within the quota");
        for (var kill = 0; kill < 4; kill++)
        {
            await RestartAsync(DataBytes * 3 / 2, until: "Converting the store");
            Assert.DoesNotContain(Converted, member.Process!.Output, StringComparison.Ordinal);
        }

        await RestartAsync(DataBytes * 3 / 2, until: Converted);
        await cluster.WaitUntilReadyAsync();
        maintenance = new(cluster.GetChannel(member));
        Assert.Equal(hash, (await maintenance.HashKVAsync(new())).Hash);
        Assert.Empty((await maintenance.AlarmAsync(new())).Alarms);

        async Task RestartAsync(int quotaBytes, string until)
        {
            await member.Process!.KillAsync();
            cluster.Program = ServerProgram.Raft.With($"--quota-backend-bytes={quotaBytes}");
            cluster.Start(member);
            await Until.TrueAsync($"the member logs '{until}'", () => member.Process.Output.Contains(until, StringComparison.Ordinal));
        }
    }

    private static ByteString Key(string text) => ByteString.CopyFromUtf8(text);
}
