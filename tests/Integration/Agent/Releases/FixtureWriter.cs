// SPDX-License-Identifier: Apache-2.0

using System.Formats.Tar;
using System.IO.Compression;
using Grpc.Core;
using Grpc.Net.Client;
using Raft.Agent.Tests.Harness;
using Raft.AgentApi;
using Raft.Processes;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Agent.Tests.Releases;

/// <summary>Stores the sample data in every format of a release, with that release's own programs.</summary>
internal static class FixtureWriter
{
    public static async Task WriteAsync(Release release)
    {
        await using var cluster = await LocalCluster.StartAsync(release.Server);
        var member = cluster.Members[0];
        var channel = cluster.GetChannel(member);
        var folder = Directory.CreateDirectory(Path.Combine(cluster.Folder, "fixture")).FullName;
        await File.WriteAllTextAsync(Path.Combine(folder, "key"), new string('7', 64));
        if (release.Commit != Release.First)
            await cluster.WaitForLatestVersionAsync();
        await AddAndRemovePeerAsync(cluster);

        // The first round is in the store. The second round is only in the log of the killed member, and in the archives.
        var first = await SampleData.WriteAsync(channel, round: 1);
        await FlushAsync(channel);
        await RunAgentAsync(release, cluster, folder, archives: false);
        var second = await SampleData.WriteAsync(channel, round: 2);
        await RunAgentAsync(release, cluster, folder, archives: true);

        await File.WriteAllLinesAsync(Path.Combine(folder, "sessions"), new[] { first, second }.Select(s => $"{s.Session} {s.Revision}"));
        await File.WriteAllLinesAsync(Path.Combine(folder, "expected"), await SampleData.DescribeAsync(channel));
        if (release.HasRevisionTimes)
            await File.WriteAllTextAsync(Path.Combine(folder, "history"), await SampleData.DescribeHistoryAsync(channel));
        await member.Process!.KillAsync();
        Copy(member.DataDirectory, Path.Combine(folder, "killed"));
        cluster.Restart(member);
        await cluster.WaitUntilReadyAsync();
        await SaveSnapshotAsync(channel, Path.Combine(folder, "snapshot"));
        await FlushAsync(channel);
        await member.Process.TerminateAsync();
        Copy(member.DataDirectory, Path.Combine(folder, "stopped"));
        if (release.HasStandbys)
            await SaveStandbyAndFrozenSourceAsync(release, cluster, folder);

        await using var archive = new GZipStream(File.Create(release.Fixture), CompressionLevel.SmallestSize);
        await TarFile.CreateFromDirectoryAsync(folder, archive, includeBaseDirectory: false);
    }

    public static async Task FlushAsync(GrpcChannel channel) =>
        await new Maintenance.MaintenanceClient(channel).DefragmentAsync(new(), await SampleData.LogInAsync(channel));

    private static async Task AddAndRemovePeerAsync(LocalCluster cluster)
    {
        var client = new Cluster.ClusterClient(cluster.GetChannel(cluster.Members[0]));
        var learner = await cluster.AddLearnerAsync();
        await learner.Process!.DisposeAsync();
        cluster.Members.Remove(learner);
        await client.MemberRemoveAsync(new() { ID = (await client.MemberListAsync(new())).Members.Single(member => member.IsLearner).ID });
    }

    private static async Task RunAgentAsync(Release release, LocalCluster cluster, string folder, bool archives)
    {
        if (release.Commit == Release.First)
            return;
        var channel = cluster.GetChannel(cluster.Members[0]);
        await SampleData.DisableAuthenticationAsync(channel);
        var status = await new Maintenance.MaintenanceClient(channel).StatusAsync(new());
        var location = new ClusterLocation("default", "sample", $"{status.Header.ClusterId:x}");
        var index = (long)(await new Archive.ArchiveClient(channel).PositionAsync(new())).CommitIndex;
        var members = BackupScenario.Access(cluster.Members);
        foreach (var store in new[] { Release.Store(folder, "plain"), Release.Store(folder, "encrypted") })
        {
            await using var agent = new AgentProcess(release.FindProgram("Agent"), archives
                ? new ArchiveTask(store, location, members, TimeSpan.FromMilliseconds(200))
                : new BackupTask(store, new(location, "full"), members));
            if (archives)
            {
                await Until.TrueAsync("the log is archived", async () => (await agent.TryReadStatusAsync())?.Archive?.Index >= index);
                await agent.Process.TerminateAsync();
            }

            Assert.Null((await agent.WaitForResultAsync()).Failure);
        }

        await new Auth.AuthClient(channel).AuthEnableAsync(new());
    }

    /// <summary>Saves both data directories, each with the state that its server reported.</summary>
    private static async Task SaveStandbyAndFrozenSourceAsync(Release release, LocalCluster source, string folder)
    {
        source.Restart(source.Members[0]);
        await source.WaitUntilReadyAsync();
        await using var standby = new LocalStandby(release.Server, size: 1, release.FindProgram("Agent"));
        await standby.StartMembersAsync();
        await standby.StartAgentAsync(source.Endpoints, "--source-user=root:secret");
        await standby.Cluster.WaitUntilReadyAsync();
        await Until.TrueAsync("the standby is compared", async () => (await ReadAsync(standby.Cluster)).State.Report?.IsCompared == true);
        await standby.Agent.KillAsync();
        await SaveAsync(standby.Cluster, "standby");

        var channel = source.GetChannel(source.Members[0]);
        var freeze = new StandbyChange { ClusterId = (await ReadAsync(source)).Header.ClusterId, Freeze = 7 };
        await new Standby.StandbyClient(channel).ChangeAsync(freeze, await SampleData.LogInAsync(channel));
        await SaveAsync(source, "frozen");

        static Task<StandbyStatus> ReadAsync(LocalCluster cluster) => SampleData.ReadStandbyAsync(cluster.GetChannel(cluster.Members[0]));

        async Task SaveAsync(LocalCluster cluster, string name)
        {
            await File.WriteAllTextAsync(Path.Combine(folder, $"{name}-state"), $"{(await ReadAsync(cluster)).State}");
            await cluster.Members[0].Process!.TerminateAsync();
            Copy(cluster.Members[0].DataDirectory, Path.Combine(folder, name));
        }
    }

    private static async Task SaveSnapshotAsync(GrpcChannel channel, string path)
    {
        await using var file = File.Create(path);
        using var call = new Maintenance.MaintenanceClient(channel).Snapshot(new(), await SampleData.LogInAsync(channel));
        await foreach (var chunk in call.ResponseStream.ReadAllAsync())
            await file.WriteAsync(chunk.Blob.Memory);
    }

    /// <summary>Omits RocksDB's diagnostic logs, which describe the machine.</summary>
    public static void Copy(string source, string target)
    {
        Directory.CreateDirectory(target);
        foreach (var entry in new DirectoryInfo(source).EnumerateFileSystemInfos())
        {
            if (entry is DirectoryInfo)
                Copy(entry.FullName, Path.Combine(target, entry.Name));
            else if (!entry.Name.StartsWith("LOG", StringComparison.Ordinal))
                File.Copy(entry.FullName, Path.Combine(target, entry.Name));
        }
    }
}
