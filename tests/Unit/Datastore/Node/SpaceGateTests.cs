// SPDX-License-Identifier: Apache-2.0

using Raft.Node.Tests.Fakes;

namespace Raft.Node.Tests;

public sealed class SpaceGateTests
{
    /// <summary>An eighth of the default reserve.</summary>
    private const long FullVolumeDeleteBytes = 8 << 20;

    [Fact]
    public void Full_members_limit_deletes_from_their_first_request_after_a_restart()
    {
        var cluster = new TestCluster().Elect().UseLatestVersion();
        foreach (var member in cluster.Running.ToList())
        {
            member.Restart();
            member.Node.ReportSpace(new(RoomBytes: 0));
        }

        cluster.Elect();

        Assert.All(cluster.Running, member => Assert.Equal(FullVolumeDeleteBytes, member.Node.DeletedBytesMax));
    }

    [Fact]
    public void One_full_member_goes_by_the_room_of_the_quorum_once_it_has_heard_the_leader()
    {
        var cluster = new TestCluster().Elect().UseLatestVersion();
        cluster[3].Restart();
        cluster[3].Node.ReportSpace(new(RoomBytes: 0));
        cluster.Settle();
        Assert.False(cluster[3].Node.AreVolumesFull);

        cluster.Tick(2);

        Assert.InRange(cluster[3].Node.DeletedBytesMax, 1L << 40, long.MaxValue);
    }
}
