// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.Agent.Tests.Commands;
using Raft.Agent.Tests.Harness;
using Raft.Processes;
using Raft.Protocol.Etcd;

namespace Raft.Agent.Tests.Guarantees;

public sealed class BackupPromiseTests
{
    private static readonly ByteString Key = ByteString.CopyFromUtf8("key");

    [Fact]
    public async Task A_backup_of_a_lagging_member_contains_the_last_acknowledged_write()
    {
        await using var cluster = await LocalCluster.StartAsync(size: 1);
        var leader = cluster.GetChannel(cluster.Members[0]);

        // A learner would refuse the backup, so the distant member joins as a voter. A third one lets the leader commit without it.
        await AddVoterAsync(cluster.AddMember("near"));
        var distant = cluster.AddMember("distant");
        await using var relay = new TcpRelay(new Uri(distant.PeerUrl).Port) { RoundTrip = TimeSpan.FromMilliseconds(600) };
        distant.AdvertisedPeerUrl = relay.Url;
        await AddVoterAsync(distant);
        var store = Directory.CreateDirectory(Path.Combine(cluster.Folder, "store")).FullName;
        string[] backup = ["backup", "--store", store, "--endpoints", distant.ClientUrl, "--scratch-dir", cluster.Folder, "-o", "json"];

        // The first backup of a process starts slowly, which would give the member time to catch up.
        for (var round = 0; round < 2; round++)
        {
            var put = await new KV.KVClient(leader).PutAsync(new() { Key = Key });
            var taken = await CommandRun.OfAsync([], backup);
            Assert.Equal(put.Header.Revision, (long)taken.Json["backup"]!["revision"]!);
        }

        async Task AddVoterAsync(LocalMember member)
        {
            var members = new Cluster.ClusterClient(leader);
            var added = await members.MemberAddAsync(new() { PeerURLs = { member.AdvertisedPeerUrl ?? member.PeerUrl }, IsLearner = true });
            cluster.Start(member, "existing");
            await cluster.WaitUntilReadyAsync(member);
            await LocalCluster.WaitUntilAsync("the learner is promoted", member, async () =>
                await members.MemberPromoteAsync(new() { ID = added.Member.ID }) is not null);
            await LocalCluster.WaitUntilAsync("the member serves as a voter", member, async () =>
                await new KV.KVClient(cluster.GetChannel(member)).RangeAsync(new() { Key = Key }) is not null);
        }
    }

    [Fact]
    public async Task A_restore_after_the_loss_of_all_disks_reaches_the_end_of_the_archive_and_makes_watchers_list_again()
    {
        await using var scenario = await BackupScenario.StartAsync();
        long archived;
        await using (var archiver = scenario.StartArchiver())
        {
            await scenario.BackUpAsync("first");
            await scenario.Writers.WaitForWritesAsync();
            await scenario.Writers.StopAsync();
            archived = (await scenario.WaitUntilArchivedAsync(archiver)).Revision;
        }

        var lost = (await scenario.PutAsync("lost")).Header.Revision;
        await scenario.Cluster.Members[0].Process!.KillAsync();

        var seen = lost;
        foreach (var name in (string[])["first.db", "second.db", "third.db"])
            seen = await RestoreAsync(name, seen);

        async Task<long> RestoreAsync(string name, long seenRevision)
        {
            var file = Path.Combine(scenario.Cluster.Folder, name);
            await CommandRun.OfAsync(CommandRun.VariablesOf(scenario), ["restore", file]);
            await using var restored = await CommandTests.RestoreClusterAsync(file, size: 1);
            var channel = restored.GetChannel(restored.Members[0]);
            await scenario.Writers.AssertContainedAsync(channel, archived);
            await new KV.KVClient(channel).PutAsync(new() { Key = Key });
            var put = await new KV.KVClient(channel).PutAsync(new() { Key = Key });

            using var watch = new Watch.WatchClient(channel).Watch(deadline: DateTime.UtcNow.AddMinutes(1));
            await watch.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = Key, StartRevision = seenRevision + 1 } });
            var resumed = await watch.ResponseStream.ReadAllAsync().FirstAsync(response => !response.Created);
            Assert.True(resumed is { Canceled: true, CompactRevision: > 0 }, $"the resumed watch has received {resumed}");
            return put.Header.Revision;
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Backups_and_the_archive_reveal_a_value_only_without_a_key(bool hasKey)
    {
        await using var scenario = await BackupScenario.StartAsync();
        scenario.Encryption = hasKey ? new(scenario.Bucket.CreateKeyFile(), []) : null;
        await using var archiver = scenario.StartArchiver();
        var inBackup = await PutSecretAsync();
        await scenario.BackUpAsync("first");
        var inArchive = await PutSecretAsync();
        await scenario.WaitUntilArchivedAsync(archiver);

        Assert.Equal((!hasKey, !hasKey), (await RevealsAsync("full/", inBackup), await RevealsAsync("log/", inArchive)));

        // Compression leaves the middle of a large random value as it is.
        async Task<ByteString> PutSecretAsync()
        {
            await scenario.PutAsync("key", bytes: 1 << 20);
            var value = (await scenario.Keys.RangeAsync(new() { Key = Key })).Kvs[0].Value;
            return ByteString.CopyFrom(value.Span.Slice(value.Length / 2, 16));
        }

        async Task<bool> RevealsAsync(string folder, ByteString secret) => (await scenario.ListAsync(folder))
            .Any(name => File.ReadAllBytes(scenario.GetPath(name)).AsSpan().IndexOf(secret.Span) >= 0);
    }
}
