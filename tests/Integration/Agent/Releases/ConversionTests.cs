// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using Google.Protobuf;
using Raft.KeyValue;
using Raft.Processes;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Storage;

namespace Raft.Agent.Tests.Releases;

/// <summary>Converts a store of format 4 in a real server.</summary>
public sealed class ConversionTests
{
    private const string Converted = "Converted the store to format 5";
    private const int DataBytes = 40 << 20;

    [Fact]
    public async Task Survives_kills_and_never_holds_the_data_twice()
    {
        await using var cluster = new LocalCluster(ServerProgram.Raft, size: 1);
        var member = cluster.Members[0];
        new Release(Release.Second).ExtractFixture(cluster.Folder);
        Directory.Move(Path.Combine(cluster.Folder, "stopped"), member.DataDirectory);

        var hash = await FillAsync(member);

        await ConvertAsync(cluster, hash);
    }

    [Fact]
    [Trait("Needs", "releases")]
    public async Task Converts_the_data_of_the_second_release()
    {
        await using var cluster = await LocalCluster.StartAsync(new Release(Release.Second).Server, size: 1);
        var member = cluster.Members[0];
        var kv = new KV.KVClient(cluster.GetChannel(member));
        var maintenance = new Maintenance.MaintenanceClient(cluster.GetChannel(member));
        foreach (var put in CreatePuts())
            await kv.PutAsync(put);
        await kv.DeleteRangeAsync(new() { Key = Key("7") });
        await maintenance.DefragmentAsync(new());
        var hash = (await maintenance.HashKVAsync(new())).Hash;
        await member.Process!.KillAsync();

        await ConvertAsync(cluster, hash);
    }

    private static IEnumerable<PutRequest> CreatePuts() => Enumerable.Range(0, DataBytes >> 17).Select(static key =>
        new PutRequest { Key = Key($"{key}"), Value = ByteString.CopyFrom(RandomNumberGenerator.GetBytes(1 << 17)) });

    /// <summary>Adds values to a stopped store of format 4, as a replay of its log would, and returns the hash of its keys.</summary>
    private static async Task<uint> FillAsync(LocalMember member)
    {
        using var directory = DataDirectory.Open(member.DataDirectory);
        using var files = directory.OpenStore(new());
        var store = new KeyValueStore(files) { WritesRanges = false };
        Apply(new() { AuthDisable = new(), Identity = new() { User = "root", AuthRevision = store.Auth.Revision } });
        foreach (var put in CreatePuts())
            Apply(new() { Put = put });
        Apply(new() { DeleteRange = new() { Key = Key("7") } });
        await files.DefragmentAsync();
        using var view = store.OpenView();
        return view.HashKv(revision: 0).Response!.Hash;

        void Apply(Command command)
        {
            var transaction = store.Begin();
            Assert.Null(transaction.Apply(command).Error);
            store.Commit(transaction);
        }
    }

    private static async Task ConvertAsync(LocalCluster cluster, uint hash)
    {
        var member = cluster.Members[0];
        await RestartAsync(quotaBytes: DataBytes + (2 << 20), until: "more bytes of free space within the quota");
        for (var kill = 0; kill < 4; kill++)
        {
            await RestartAsync(DataBytes * 3 / 2, until: "Converting the store");
            Assert.DoesNotContain(Converted, member.Process!.Output, StringComparison.Ordinal);
        }

        await RestartAsync(DataBytes * 3 / 2, until: Converted);
        await cluster.WaitUntilReadyAsync();
        var maintenance = new Maintenance.MaintenanceClient(cluster.GetChannel(member));
        Assert.Equal(hash, (await maintenance.HashKVAsync(new())).Hash);
        Assert.Empty((await maintenance.AlarmAsync(new())).Alarms);

        async Task RestartAsync(int quotaBytes, string until)
        {
            await (member.Process?.KillAsync() ?? Task.CompletedTask);
            cluster.Program = ServerProgram.Raft.With($"--quota-backend-bytes={quotaBytes}");
            cluster.Start(member);
            await Until.TrueAsync($"the member logs '{until}'", () => member.Process!.Output.Contains(until, StringComparison.Ordinal));
        }
    }

    private static ByteString Key(string text) => ByteString.CopyFromUtf8(text);
}
