// SPDX-License-Identifier: Apache-2.0

using System.Formats.Tar;
using System.IO.Compression;
using Google.Protobuf;
using Grpc.Core;
using Raft.Processes;
using Raft.Protocol.Etcd;

namespace Raft.Agent.Tests.Releases;

/// <summary>The directories of three killed members of a release. Their logs end at different entries, which their stores lack.</summary>
internal sealed record ClusterFixture(Release Release, int ClusterVersion)
{
    public static ClusterFixture Of(int version) => new(new(version == 2 ? Release.Second : Release.Sixth), version);

    public string ArchivePath => Repository.Find($"tests/Integration/Agent/Releases/{Release.Commit}-cluster.tar.gz");

    /// <summary>Returns the stopped members, with the server of this build. The file <c>expected</c> describes their data.</summary>
    public LocalCluster Extract()
    {
        var cluster = CreateCluster(ServerProgram.Raft);
        using var archive = new GZipStream(File.OpenRead(ArchivePath), CompressionMode.Decompress);
        TarFile.ExtractToDirectory(archive, cluster.Folder, overwriteFiles: false);
        return cluster;
    }

    public async Task WriteAsync()
    {
        await using var cluster = CreateCluster(Release.Server);
        cluster.StartAll();
        await cluster.WaitUntilReadyAsync();
        await cluster.WaitForLatestVersionAsync();
        var leader = await cluster.WaitForLeaderAsync();
        var (channel, followers) = (cluster.GetChannel(leader), cluster.Members.Except([leader]).ToList());
        var folder = Directory.CreateDirectory(Path.Combine(cluster.Folder, "fixture")).FullName;

        // Only the leader's store has the first round, and one follower's log lacks the second.
        await SampleData.WriteAsync(channel, round: 1);
        await FixtureWriter.FlushAsync(channel);
        await followers[0].Process!.KillAsync();
        await SampleData.WriteAsync(channel, round: 2);
        await File.WriteAllLinesAsync(Path.Combine(folder, "expected"), await SampleData.DescribeAsync(channel));

        // The leader's last entry is not committed. It changes nothing, because the next leader may keep or replace it.
        var root = await SampleData.LogInAsync(channel);
        await followers[1].Process!.KillAsync();
        var delete = new KV.KVClient(channel).DeleteRangeAsync(
            new() { Key = ByteString.CopyFromUtf8("absent") }, root, DateTime.UtcNow.AddMilliseconds(500));
        await Assert.ThrowsAsync<RpcException>(() => delete.ResponseAsync);
        await leader.Process!.KillAsync();

        cluster.Members.ForEach(member => FixtureWriter.Copy(member.DataDirectory, Path.Combine(folder, member.Name)));
        await using var archive = new GZipStream(File.Create(ArchivePath), CompressionLevel.SmallestSize);
        await TarFile.CreateFromDirectoryAsync(folder, archive, includeBaseDirectory: false);
    }

    /// <summary>The peer URLs are part of the data, so each member has a loopback address of its own.</summary>
    private LocalCluster CreateCluster(ServerProgram program)
    {
        var cluster = new LocalCluster(program, size: 3);
        foreach (var (index, member) in cluster.Members.Index())
            member.PeerAddress = $"127.0.{ClusterVersion}.{index + 1}:1380";
        return cluster;
    }
}
