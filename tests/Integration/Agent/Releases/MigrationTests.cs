// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using System.Text.RegularExpressions;
using Raft.Processes;
using Raft.Protocol;
using Raft.Protocol.Etcd;

namespace Raft.Agent.Tests.Releases;

/// <summary>Starts this server on the directories of clusters below the oldest supported cluster version.</summary>
public sealed class MigrationTests
{
    private const string Hold = "--hold-cluster-version";

    /// <summary>Writes a missing fixture, which must then be checked in.</summary>
    [Theory]
    [InlineData(2)]
    [InlineData(8)]
    [Trait("Needs", "releases")]
    public async Task Each_version_has_a_fixture(int version)
    {
        var fixture = ClusterFixture.Of(version);
        var exists = File.Exists(fixture.ArchivePath);
        if (!exists)
            await fixture.WriteAsync();
        Assert.True(exists, $"{fixture.ArchivePath} was missing and has been written; check it in");
    }

    [Theory]
    [InlineData(2, 0)]
    [InlineData(2, 1)]
    [InlineData(2, 2)]
    [InlineData(8, 0)]
    [InlineData(8, 1)]
    [InlineData(8, 2)]
    public async Task Members_with_unequal_tails_reach_the_same_data_whichever_starts_last(int version, int last)
    {
        await using var cluster = ClusterFixture.Of(version).Extract();
        var expected = await File.ReadAllLinesAsync(Path.Combine(cluster.Folder, "expected"));
        var late = cluster.Members[last];
        var early = cluster.Members.Except([late]).ToList();

        early.ForEach(member => cluster.Start(member));
        await cluster.WaitUntilReadyAsync(early[0]);
        Assert.Equal(expected, await SampleData.DescribeAsync(cluster.GetChannel(early[0])));

        // Each member takes a write, whether or not the leader has already raised the version in the stores.
        await SampleData.WriteAsync(cluster.GetChannel(early[0]), round: 3);
        await SampleData.WriteAsync(cluster.GetChannel(early[1]), round: 4);
        await early[1].Process!.KillAsync();
        cluster.Restart(early[1]);
        cluster.Start(late);
        await cluster.WaitUntilReadyAsync();
        await cluster.WaitForLatestVersionAsync();

        var (data, history) = (new HashSet<string>(), new HashSet<string>());
        foreach (var member in cluster.Members)
        {
            data.Add(string.Join('\n', await SampleData.DescribeAsync(cluster.GetChannel(member))));
            history.Add(await SampleData.DescribeHistoryAsync(cluster.GetChannel(member)));
            Assert.Empty(Directory.GetFiles(Path.Combine(member.DataDirectory, "log"), "*.log"));
        }

        Assert.Single(data);
        Assert.Single(history);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(8)]
    public async Task With_a_hold_the_member_changes_nothing_and_says_what_to_do(int version)
    {
        await using var cluster = ClusterFixture.Of(version).Extract();
        cluster.Program = ServerProgram.Raft.With(Hold);

        var output = await AssertRefusesAsync(cluster, cluster.Members[0]);

        Assert.Matches($"has cluster version {version} .* but {Hold} is set.* first run 0.9.0", output);
    }

    [Theory]
    [InlineData(Release.Ninth)]
    [InlineData(Release.Tenth)]
    [Trait("Needs", "releases")]
    public async Task A_directory_at_version_9_opens_once_the_hold_is_removed(string release)
    {
        var old = new Release(release).Server.With(release == Release.Tenth ? [Hold] : []);
        await using var cluster = await LocalCluster.StartAsync(old);
        var member = cluster.Members[0];
        if (release == Release.Ninth)
            await cluster.WaitForLatestVersionAsync();
        await SampleData.WriteAsync(cluster.GetChannel(member), round: 1);
        var expected = await SampleData.DescribeAsync(cluster.GetChannel(member));
        await member.Process!.KillAsync();
        cluster.Program = ServerProgram.Raft;

        Assert.Matches($"has cluster version 9 .* but {Hold} is set.* remove the hold", await AssertRefusesAsync(cluster, member, Hold));

        cluster.Start(member);
        await cluster.WaitUntilReadyAsync();
        Assert.Equal(expected, await SampleData.DescribeAsync(cluster.GetChannel(member)));
    }

    [Fact]
    public async Task A_member_that_leaves_raises_to_an_operator_completes_its_migration_itself()
    {
        await using var cluster = new LocalCluster(ServerProgram.Raft, size: 1);
        var member = cluster.Members[0];
        new Release(Release.Ninth).ExtractFixture(cluster.Folder);
        Directory.Move(Path.Combine(cluster.Folder, "stopped"), member.DataDirectory);

        cluster.Start(member, "await", "--audit-level=administration");

        await Until.TrueAsync("the raise has a line in the audit log", () =>
            Regex.IsMatch(member.Process!.Output, $"Member/RaiseClusterVersion.*\"version\":{ClusterVersion.Latest}"));
    }

    /// <summary>The first member knows of the learner only from its log, or from its store.</summary>
    [Theory]
    [InlineData(Release.First, false)]
    [InlineData(Release.Second, true)]
    [InlineData(Release.Sixth, false)]
    [InlineData(Release.Ninth, false)]
    [InlineData(Release.Tenth, false)]
    [InlineData(Release.Tenth, true)]
    [Trait("Needs", "releases")]
    public async Task While_an_older_peer_runs_the_member_changes_nothing_and_its_release_still_starts(string release, bool isFlushed)
    {
        var old = new Release(release).Server.With(release == Release.Tenth ? [Hold] : []);
        await using var cluster = await LocalCluster.StartAsync(old);
        var (member, learner) = (cluster.Members[0], await cluster.AddLearnerAsync());
        await SampleData.WriteAsync(cluster.GetChannel(member), round: 1);
        var expected = await SampleData.DescribeAsync(cluster.GetChannel(member));
        if (isFlushed)
            await FixtureWriter.FlushAsync(cluster.GetChannel(member));
        await member.Process!.KillAsync();

        cluster.Program = ServerProgram.Raft;
        var output = await AssertRefusesAsync(cluster, member, $"--initial-cluster={member.Name}={member.PeerUrl}");
        Assert.Contains($"the member at {learner.PeerUrl} runs below cluster version 10", output, StringComparison.Ordinal);

        cluster.Program = old;
        cluster.Start(member);
        await cluster.WaitUntilReadyAsync();
        Assert.Equal(expected, await SampleData.DescribeAsync(cluster.GetChannel(member)));

        await Task.WhenAll(member.Process.KillAsync(), learner.Process!.KillAsync());
        cluster.Program = ServerProgram.Raft;
        cluster.StartAll();
        await cluster.WaitUntilReadyAsync();
        await cluster.WaitForLatestVersionAsync();
        Assert.Equal(expected, await SampleData.DescribeAsync(cluster.GetChannel(member)));
    }

    [Fact]
    [Trait("Needs", "releases")]
    public async Task Does_not_form_a_cluster_with_members_that_have_started_at_an_older_version()
    {
        await using var cluster = new LocalCluster(new Release(Release.Tenth).Server, size: 3);
        cluster.Start(cluster.Members[0]);
        cluster.Start(cluster.Members[1]);
        await cluster.WaitUntilReadyAsync(cluster.Members[0]);

        cluster.Program = ServerProgram.Raft;
        cluster.Start(cluster.Members[2]);

        Assert.NotEqual(0, await cluster.Members[2].Process!.WaitForExitAsync());
        Assert.Contains("runs below cluster version 10", cluster.Members[2].Process!.Output, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Needs", "releases")]
    public async Task Does_not_join_a_cluster_that_runs_at_an_older_version()
    {
        await using var cluster = await LocalCluster.StartAsync(new Release(Release.Tenth).Server.With(Hold));
        var learner = cluster.AddMember("learner");
        await new Cluster.ClusterClient(cluster.GetChannel(cluster.Members[0]))
            .MemberAddAsync(new() { PeerURLs = { learner.PeerUrl }, IsLearner = true });

        cluster.Program = ServerProgram.Raft;
        cluster.Start(learner, "existing");

        Assert.NotEqual(0, await learner.Process!.WaitForExitAsync());
        Assert.Matches("cannot join the cluster, .* runs below cluster version 10.* first run 0.9.0", learner.Process.Output);
        Assert.False(Storage.DataDirectory.IsInitialized(learner.DataDirectory));
    }

    [Fact]
    [Trait("Needs", "releases")]
    public async Task A_migrated_member_does_not_work_with_peers_that_return_at_their_old_version()
    {
        var held = new Release(Release.Tenth).Server.With(Hold);
        await using var cluster = await LocalCluster.StartAsync(held, size: 3);
        await Task.WhenAll(cluster.Members.Select(static member => member.Process!.KillAsync()));
        var migrated = cluster.Members[0];
        cluster.Program = ServerProgram.Raft;
        cluster.Start(migrated);
        await LocalCluster.WaitUntilLiveAsync(migrated);

        cluster.Program = held;
        cluster.Start(cluster.Members[1]);
        cluster.Start(cluster.Members[2]);

        await cluster.WaitUntilReadyAsync(cluster.Members[1]);
        await Until.TrueAsync("both sides name the cause", () => cluster.Members.TrueForAll(
            static member => member.Process!.Output.Contains("has migrated its data", StringComparison.Ordinal)));
        Assert.False(await migrated.ProbeAsync("/readyz"));
    }

    private static async Task<string> AssertRefusesAsync(LocalCluster cluster, LocalMember member, params string[] options)
    {
        var before = DescribeFiles(member);
        cluster.Start(member, "new", options);
        Assert.NotEqual(0, await member.Process!.WaitForExitAsync());
        Assert.Equal(before, DescribeFiles(member));
        return member.Process.Output;
    }

    private static List<string> DescribeFiles(LocalMember member) =>
    [
        .. Directory.EnumerateFiles(member.DataDirectory, "*", SearchOption.AllDirectories)
            .Select(static path => $"{path} {Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(path)))}")
            .Order(StringComparer.Ordinal),
    ];
}
