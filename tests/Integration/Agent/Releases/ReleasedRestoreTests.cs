// SPDX-License-Identifier: Apache-2.0

using System.Text.RegularExpressions;
using Raft.Agent.Tests.Harness;
using Raft.AgentApi;
using Raft.Processes;
using Raft.Protocol;

namespace Raft.Agent.Tests.Releases;

/// <summary>Restores with the programs of one release, and starts the members of another.</summary>
[Trait("Needs", "releases")]
public sealed class ReleasedRestoreTests
{
    private static readonly Release Last = new(Release.Tenth);

    [Theory]
    [InlineData(Release.Ninth, false, false)]
    [InlineData(Release.Ninth, false, true)]
    [InlineData(Release.Tenth, false, false)]
    [InlineData(Release.Tenth, false, true)]
    [InlineData(Release.Tenth, true, false)]
    [InlineData(Release.Tenth, true, true)]
    public async Task Starts_on_directories_that_a_release_has_restored_and_never_started(string commit, bool jumps, bool holds)
    {
        var release = new Release(commit);
        await using var cluster = new LocalCluster(ServerProgram.Raft.With(holds ? ["--hold-cluster-version"] : []), size: 3);

        await AssertRestoresAsync(release, release.Server, cluster, jumps);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_last_release_starts_on_directories_that_this_one_has_restored_under_a_hold(bool jumps)
    {
        await using var cluster = new LocalCluster(Last.Server, size: 3);

        await AssertRestoresAsync(Last, ServerProgram.Raft, cluster, jumps, "--hold-cluster-version");
    }

    [Fact]
    public async Task The_agent_restores_into_a_member_of_the_last_release_with_a_jump()
    {
        await using var destination = await RestoreDestination.StartAsync(Last.Server);
        var before = RevisionJump.RevisionAt(DateTimeOffset.UtcNow);

        var result = await RestoreWithJumpAsync(destination);

        Assert.Null(result.Failure);
        Assert.InRange(result.Restore!.Revision, before, RevisionJump.RevisionAt(DateTimeOffset.UtcNow));
    }

    [Fact]
    public async Task The_agent_does_not_restore_into_a_member_that_would_omit_the_jump()
    {
        await using var destination = await RestoreDestination.StartAsync(new Release(Release.Ninth).Server);

        var result = await RestoreWithJumpAsync(destination);

        Assert.Matches("runs release 0.8.0, .* members of 0.9.0 or later", result.Failure!.Message);
        await destination.AssertUninitializedAsync();
    }

    private static async Task<AgentResult> RestoreWithJumpAsync(RestoreDestination destination)
    {
        var folder = Path.GetDirectoryName(destination.Member.DataDirectory)!;
        Last.ExtractFixture(folder);
        var task = destination.CreateTask(Release.Store(folder, "plain"), BackupScenario.Newest()) with { BumpRevision = null };
        return await new TaskRunner(new ScenarioLogger()).RunAsync(task, default);
    }

    private static async Task AssertRestoresAsync(
        Release source, ServerProgram restorer, LocalCluster cluster, bool jumps, params string[] flags)
    {
        var before = RevisionJump.RevisionAt(DateTimeOffset.UtcNow);
        await source.RestoreSnapshotAsync(restorer, cluster, jumps ? flags : [.. flags, "--bump-revision=0"]);

        cluster.StartAll();
        await cluster.WaitUntilReadyAsync();

        var expected = await File.ReadAllLinesAsync(Path.Combine(cluster.Folder, "expected"));
        foreach (var member in cluster.Members)
        {
            var channel = cluster.GetChannel(member);
            var actual = await SampleData.DescribeAsync(channel);
            if (!jumps)
            {
                Assert.Equal(expected, actual);
                continue;
            }

            // The jump compacts the history, so only the hash and the earlier revisions may differ.
            var revision = (await SampleData.ReadStandbyAsync(channel)).Header.Revision;
            Assert.InRange(revision, before, long.MaxValue);
            Assert.Equal(expected.TakeLast(actual.Count - 1).Select(WithoutRevision), actual.Skip(1).Select(WithoutRevision));
        }

        static string WithoutRevision(string line) => Regex.Replace(line, "^revision [0-9]+:", "");
    }
}
