// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Tests.Following;
using Raft.Agent.Tests.Moving;
using Raft.Processes;
using static Raft.Agent.Tests.Following.StandbyPair;

namespace Raft.Agent.Tests.Releases;

[Trait("Needs", "releases")]
public sealed class ReleasedStandbyTests
{
    private const string Hold = "--hold-cluster-version";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_released_standby_continues_with_this_agent_and_is_promoted(bool upgradesMembers)
    {
        var release = new Release(Release.Tenth);
        await using var pair = new StandbyPair(isEtcd: true);
        var (cluster, member) = (pair.Standby.Cluster, pair.Standby.Cluster.Members[0]);
        cluster.Program = cluster.Program with { Path = release.Server.Path };
        await pair.StartSourceAsync();
        await pair.EnableAuthenticationAsync();
        string[] flags =
        [
            "follow", $"--source-endpoints={pair.Source.Endpoints}", "--source-user=root:secret", $"--endpoints={cluster.Endpoints}",
            $"--peer-urls={member.PeerUrl}", $"--scratch-dir={cluster.Folder}",
        ];
        await using (ChildProcess.Start(release.FindProgram("Agent"), flags))
        {
            await cluster.WaitUntilReadyAsync();
            await PutAsync(pair.SourceCalls, "before");
            await pair.AssertCaughtUpAsync();
            await cluster.WaitForLatestVersionAsync();
        }

        if (upgradesMembers)
        {
            await member.Process!.TerminateAsync();
            cluster.Program = cluster.Program with { Path = ServerProgram.Raft.Path };
            cluster.Restart(member);
            await cluster.WaitUntilReadyAsync();
        }

        var revision = await PutAsync(pair.SourceCalls, "between");
        await pair.FollowAsync();
        await pair.PromoteAsync("--stop-command", pair.StopCommand);

        Assert.Equal(revision + 1, await PutAsync(pair.StandbyCalls, "after"));
        Assert.Equal(3, (await ListAsync(pair.StandbyCalls)).Count);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task This_agent_creates_and_promotes_a_standby_of_the_last_release_whose_source_is_held_at_version_9(bool holds)
    {
        await using var pair = CreatePairOfLastRelease(holds ? [Hold] : []);
        await pair.StartSourceAsync();
        var revision = await PutAsync(pair.SourceCalls, "before");

        await pair.FollowAsync();
        await pair.WaitAsync("the cluster version", status => status.ClusterVersion == (holds ? 9 : 10));
        await pair.PromoteAsync();

        Assert.Equal(revision + 1, await PutAsync(pair.StandbyCalls, "after"));
    }

    [Fact]
    public async Task A_standby_at_version_9_names_the_cause_and_follows_a_raise_once_its_hold_has_ended()
    {
        await using var pair = CreatePairOfLastRelease([Hold]);
        var (cluster, member) = (pair.Standby.Cluster, pair.Standby.Cluster.Members[0]);
        await pair.StartSourceAsync();
        await PutAsync(pair.SourceCalls, "before");
        await pair.FollowAsync();

        await RaiseRun.OfAsync(pair.Source, ["--above=5", "--discard-history"]);
        await pair.WaitAsync(
            "the cause", static status => status.State.Report.Problem.Contains("higher cluster version", StringComparison.Ordinal));
        await member.Process!.TerminateAsync();
        cluster.Start(member, "await", $"{Hold}=false");
        await cluster.WaitUntilReadyAsync();

        Assert.Equal(await PutAsync(pair.SourceCalls, "after"), await pair.AssertCaughtUpAsync());
    }

    [Fact]
    public async Task A_source_below_the_oldest_managed_version_is_followed_but_must_be_upgraded_for_a_promotion()
    {
        await using var pair = new StandbyPair(isEtcd: false);
        pair.Source.Program = pair.Source.Program.With(Hold) with { Path = new Release(Release.Ninth).Server.Path };
        await pair.StartSourceAsync();
        await pair.FollowAsync();

        Assert.Matches("must be upgraded to cluster version 9", (await pair.PromoteAsync(expected: 75)).Error);
        await PutAsync(pair.SourceCalls, "key");
        await pair.AssertCaughtUpAsync();
    }

    /// <summary>The source is held at version 9.</summary>
    private static StandbyPair CreatePairOfLastRelease(string[] standbyFlags)
    {
        var pair = new StandbyPair(isEtcd: false, standbyFlags: standbyFlags);
        var path = new Release(Release.Tenth).Server.Path;
        pair.Source.Program = pair.Source.Program.With(Hold) with { Path = path };
        pair.Standby.Cluster.Program = pair.Standby.Cluster.Program with { Path = path };
        return pair;
    }
}
