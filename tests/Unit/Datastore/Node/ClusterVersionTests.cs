// SPDX-License-Identifier: Apache-2.0

using Raft.Node.Tests.Fakes;
using Raft.Protocol;
using Raft.Protocol.V1;

namespace Raft.Node.Tests;

public sealed class ClusterVersionTests
{
    private const uint Next = ClusterVersion.Latest + 1;

    [Fact]
    public void Rises_only_while_every_member_responds_and_survives_a_restart()
    {
        var cluster = CreateCluster().Elect();
        var log = cluster[3].Crash();
        Assert.Equal(ClusterVersion.Oldest, Raise(cluster));

        cluster[3].Start(log);
        Assert.Equal(Next, Raise(cluster));

        cluster[2].Restart();
        cluster.TickUntil(() => cluster.Running.Count(member => member.Node.ClusterVersion == Next) == 3);
    }

    [Fact]
    public void One_follower_can_hold_the_version()
    {
        var cluster = CreateCluster(options => options with { HoldsClusterVersion = options.Consensus.Id.Value == 3 });

        Assert.Equal(ClusterVersion.Oldest, Raise(cluster.Elect()));
    }

    [Fact]
    public void A_command_of_a_higher_version_does_not_enter_the_log()
    {
        var cluster = CreateCluster().Elect();
        var last = cluster.Leader.Status.Consensus.Last;
        var command = new Command { RaiseClusterVersion = new() { Version = Next } };

        Assert.All(cluster.Running, member =>
            Assert.Equal(NodeError.ClusterVersionTooLow, cluster.GetRejection(member.Node.ProposeAsync(command)).Error));
        Assert.Equal(last, cluster.Leader.Status.Consensus.Last);
    }

    [Fact]
    public void A_command_waits_for_a_version_that_all_members_accept()
    {
        var cluster = CreateCluster(options => options with { RaisesClusterVersion = true }).Elect();
        var writes = cluster.Running.Select(member => member.Node.ProposeAsync(NewCommand())).ToList();
        cluster.Tick(3);
        Assert.DoesNotContain(writes, write => write.IsCompleted);

        Raise(cluster);

        Assert.Contains(writes.ConvertAll(write => cluster.Complete(write)), result => result.Error is null);
    }

    [Fact]
    public void A_command_does_not_wait_for_a_version_that_another_member_holds()
    {
        var cluster = CreateCluster(
            options => options with { RaisesClusterVersion = true, HoldsClusterVersion = options.Consensus.Id.Value == 3 });
        var write = cluster.Elect().Leader.Node.ProposeAsync(NewCommand());
        cluster.Tick(3);

        Assert.True(write.IsCompleted);
        Assert.Equal(NodeError.ClusterVersionTooLow, cluster.GetRejection(write).Error);
    }

    private static TestCluster CreateCluster(Func<NodeOptions, NodeOptions>? configure = null) =>
        new(configure: options => (configure?.Invoke(options) ?? options) with { VersionRules = new FutureRelease() });

    private static Command NewCommand() => new() { RaiseRevision = new() { Revision = 100, ExpectedRevision = 1 } };

    private static uint Raise(TestCluster cluster) => cluster.Complete(cluster.Leader.Node.RaiseClusterVersionAsync(default));

    /// <summary>Supports one more version, which a raise of the revision needs.</summary>
    private sealed class FutureRelease : VersionRules
    {
        public override uint Supported => Next;

        public override uint RequiredBy(Command command) => command.RaiseRevision is null ? base.RequiredBy(command) : Next;
    }
}
