// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Node.Tests.Fakes;
using Raft.Protocol.V1;

namespace Raft.Node.Tests;

/// <summary>Tests what a large write means for a restart with less memory.</summary>
public sealed class LargeWriteTests
{
    private readonly TestCluster _cluster = new TestCluster(configure: static options => options with
    {
        KeysPerIterationMax = 2,
        WriteBytesMax = 1000,
        GetMemoryForWrite = static bytes => bytes << 20,
    }).Elect();

    private TestMember Follower => _cluster.Running.First(static member => !member.Status.IsLeader);

    [Theory]
    [InlineData(1, 0)]
    [InlineData(1 << 20, 1)]
    public void Only_a_large_write_is_flushed_at_once(int valueBytes, int flushes)
    {
        Fill(valueBytes);
        var before = Follower.State.Flushes;
        DeleteAll();
        Assert.Equal(flushes, Follower.State.Flushes - before);
    }

    [Fact]
    public void A_member_that_cannot_repeat_a_write_names_the_memory_that_it_needs()
    {
        var member = Follower;
        Fill(valueBytes: 1);
        _ = member.State.FlushAsync();
        DeleteAll();
        Assert.Empty(member.Warnings);

        member.State.WriteError = new InsufficientMemoryException();
        member.Restart();
        _cluster.TickUntil(() => member.Failure is not null);

        // Each of the five pairs costs 615 bytes, and 606 more because it is returned.
        Assert.Contains("needs 6106 MiB", Assert.IsType<InsufficientMemoryException>(member.Failure).Message, StringComparison.Ordinal);
        Assert.Equal(member.Failure.Message, Assert.Single(member.Warnings));

        member.State.WriteError = null;
        member.Restart();
        _cluster.TickUntil(() => member.Get("0") is null);
    }

    private void Fill(int valueBytes)
    {
        for (var i = 0; i < 5; i++)
            _cluster.Complete(_cluster.Leader.Put($"{i}", new string('v', valueBytes)));
        _cluster.Tick(2);
    }

    private void DeleteAll()
    {
        var all = ByteString.CopyFrom(0);
        var delete = new Command { DeleteRange = new() { Key = all, RangeEnd = all, PrevKv = true } };
        _cluster.Complete(_cluster.Leader.Node.ProposeAsync(delete));
        _cluster.Tick(2);
    }
}
