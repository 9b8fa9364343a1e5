// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Tests.Following;
using Raft.Processes;
using static Raft.Agent.Tests.Following.StandbyPair;

namespace Raft.Agent.Tests.Releases;

[Trait("Needs", "releases")]
public sealed class ReleasedStandbyTests
{
    [Theory]
    [InlineData(Release.Eighth, false)]
    [InlineData(Release.Eighth, true)]
    [InlineData(Release.Ninth, false)]
    [InlineData(Release.Ninth, true)]
    public async Task A_released_standby_continues_with_this_agent_and_is_promoted(string commit, bool upgradesMembers)
    {
        var release = new Release(commit);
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

    [Fact]
    public async Task A_source_below_the_oldest_version_is_followed_but_must_be_upgraded_for_a_promotion()
    {
        await using var pair = new StandbyPair(isEtcd: false);
        pair.Source.Program = pair.Source.Program.With("--hold-cluster-version") with { Path = new Release(Release.Ninth).Server.Path };
        await pair.StartSourceAsync();
        await pair.FollowAsync();

        Assert.Matches("must be upgraded to cluster version 9", (await pair.PromoteAsync(expected: 75)).Error);
        await PutAsync(pair.SourceCalls, "key");
        await pair.AssertCaughtUpAsync();
    }
}
