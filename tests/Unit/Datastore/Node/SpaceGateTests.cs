// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.KeyValue;
using Raft.Node.Tests.Fakes;
using Raft.Protocol.V1;

namespace Raft.Node.Tests;

public sealed class SpaceGateTests
{
    /// <summary>An eighth of the default reserve.</summary>
    private const long FullVolumeDeleteBytes = 8 << 20;

    [Fact]
    public void Full_members_limit_deletes_from_their_first_request_after_a_restart()
    {
        var cluster = new TestCluster().Elect();
        foreach (var member in cluster.Running.ToList())
        {
            member.Restart();
            member.Node.ReportSpace(new(RoomBytes: 0));
        }

        cluster.Elect();

        Assert.All(cluster.Running, member => Assert.Equal(FullVolumeDeleteBytes, member.Node.StoredBytesMax));
    }

    [Fact]
    public void One_full_member_goes_by_the_room_of_the_quorum_once_it_has_heard_the_leader()
    {
        var cluster = new TestCluster().Elect();
        cluster[3].Restart();
        cluster[3].Node.ReportSpace(new(RoomBytes: 0));
        cluster.Settle();
        Assert.False(cluster[3].Node.AreVolumesFull);

        cluster.Tick(2);

        Assert.InRange(cluster[3].Node.StoredBytesMax, 1L << 40, long.MaxValue);
    }

    /// <summary>Each delete moves about 57 kB to the history, and deletes may use 100 kB of the reserve.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Deletes_in_flight_count_until_the_reports_include_them(ulong member)
    {
        var cluster = new TestCluster(configure: static options => options with { ReserveBytes = 480_000 }).Elect();
        for (var key = 0; key < 1_000; key++)
            cluster.Complete(cluster[1].Put($"{key:D3}", new string('x', 480)));
        Report(cluster, room: 1);

        var deletes = Enumerable.Range(0, 10).Select(directory =>
        {
            var (first, end) = (ByteString.CopyFromUtf8($"{directory}"), ByteString.CopyFromUtf8($"{directory}a"));
            var delete = new Command { DeleteRange = new() { Key = first, RangeEnd = end } };
            using var view = cluster[member].Node.Store.OpenView();
            return cluster[member].Node.ProposeAsync(delete, view.Measure(delete, new(long.MaxValue)));
        }).ToList();
        cluster.Tick(10);

        Assert.InRange(deletes.Count(delete => delete.IsCompleted), 2, 3);
        Assert.Null(cluster.Complete(cluster[member].Node.ProposeAsync(new() { Compact = new() { Revision = 2 } })).Error);
        Report(cluster, room: 1 << 30);
        Assert.All(deletes, delete => Assert.Null(cluster.Complete(delete).Error));
    }

    [Fact]
    public void The_leader_rejects_a_forwarded_write_that_would_copy_more_than_fits()
    {
        var cluster = new TestCluster(configure: static options => options with { ReserveBytes = 80_000 }).Elect();
        cluster.Complete(cluster[1].Put("a", new string('x', 100_000)));
        Report(cluster, room: 50_000);

        var copy = cluster[2].Node.ProposeAsync(new() { Put = new() { Key = ByteString.CopyFromUtf8("a"), IgnoreValue = true } });

        Assert.Equal(NodeError.VolumesFull, cluster.GetRejection(copy).Error);
        Assert.Null(cluster.Complete(cluster[2].Put("b", "small")).Error);
    }

    [Fact]
    public void A_held_write_is_dropped_once_its_caller_has_left_but_one_in_the_log_is_applied()
    {
        var (cluster, caller) = (new TestCluster(), new FakeCaller());
        Task<CommandResult> Put(string key) =>
            cluster[1].Node.ProposeAsync(new Command { Put = new() { Key = ByteString.CopyFromUtf8(key) } }, caller: caller);
        var held = Put("held");
        cluster.Settle();
        caller.HasLeft = true;
        cluster.Elect();

        caller.HasLeft = false;
        var appended = Put("appended");
        cluster[1].Node.RunIteration();
        caller.HasLeft = true;

        Assert.Equal((NodeError.Abandoned, true), (cluster.GetRejection(held).Error, cluster.GetRejection(held).IsDefiniteError));
        Assert.Null(cluster.Complete(appended).Error);
        Assert.Equal((null, ""), (cluster[1].Get("held"), cluster[1].Get("appended")));
    }

    private static void Report(TestCluster cluster, long room)
    {
        foreach (var member in cluster.Running)
            member.Node.ReportSpace(new(room, member.Node.Store.WrittenBytes));
        cluster.Tick(4);
    }
}
