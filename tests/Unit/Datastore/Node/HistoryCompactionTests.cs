// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue;
using Raft.Node.Tests.Fakes;
using Raft.Protocol.V1;

namespace Raft.Node.Tests;

/// <summary>Verifies that a history compaction runs in steps and does not block writes.</summary>
public sealed class HistoryCompactionTests
{
    private const int Revisions = 50;

    [Fact]
    public void A_write_completes_during_a_compaction()
    {
        var member = StartCompaction(static options => options with { CompactionBatchSize = 1 });
        RunUntilCompleted(member, member.Put("b", "during"));
        Assert.True(member.Node.Store.HasCompactionWork);
    }

    [Fact]
    public void A_member_is_not_lightly_loaded_during_a_compaction()
    {
        var member = StartCompaction(static options => options with { CompactionBatchSize = 1 });
        Assert.False(member.Node.IsLightlyLoaded);

        var compaction = member.Node.WaitForCompactionAsync();
        RunUntilCompleted(member, compaction);
        Assert.True(member.Node.IsLightlyLoaded);
    }

    [Fact]
    public void A_slow_compaction_step_ends_before_its_batch_is_complete()
    {
        // Each reading of the clock advances it by 5 ms, as if every change had to be read from a slow disk.
        var now = 0L;
        var member = StartCompaction(options => options with { UnixTimeMs = () => now += 5 });
        RunUntilCompleted(member, member.Put("b", "during"));
        Assert.True(member.Node.Store.HasCompactionWork);

        RunUntilCompleted(member, member.Node.WaitForCompactionAsync());
        Assert.False(member.Node.Store.HasCompactionWork);
    }

    [Fact]
    public void Waiting_for_a_compaction_does_not_include_later_compactions()
    {
        var member = StartCompaction(static options => options with { CompactionBatchSize = 1 });
        var compaction = member.Node.WaitForCompactionAsync();

        // More writes would speed up the first compaction so much that it ends before the second one begins.
        RunUntilCompleted(member, Task.WhenAll(Enumerable.Range(0, Revisions / 10).Select(i => member.Put("b", $"{i}"))));
        RunUntilCompleted(member, Compact(member));
        Assert.False(compaction.IsCompleted);

        RunUntilCompleted(member, compaction);
        Assert.InRange(member.Node.Store.CompactionProgress, Revisions + 1, member.Node.Store.CompactedRevision - 1);
    }

    [Fact]
    public void A_write_does_not_wait_for_a_step_while_the_compaction_pauses()
    {
        var member = StartCompaction(static options => options with { CompactionBatchSize = 10 });
        member.CompactionPauses = [];
        member.Node.RunIteration();
        var progress = member.Node.Store.CompactionProgress;

        RunUntilCompleted(member, member.Put("b", "during"));
        Assert.Equal(progress, member.Node.Store.CompactionProgress);

        Assert.Single(member.CompactionPauses)();
        member.Node.RunIteration();
        Assert.Equal(progress + 10, member.Node.Store.CompactionProgress);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(200)]
    public void Compaction_keeps_up_with_writes_even_if_its_pause_never_ends(int concurrentWrites)
    {
        const int WritesPerCompaction = 200;
        var member = StartCompaction(static options => options with { CompactionBatchSize = 5 });
        member.CompactionPauses = [];
        for (var round = 0; round < 5; round++)
        {
            foreach (var writes in Enumerable.Range(0, WritesPerCompaction).Chunk(concurrentWrites))
                RunUntilCompleted(member, Task.WhenAll(writes.Select(i => member.Put("b", $"{i}"))));
            Assert.False(member.Node.Store.HasCompactionWork);
            RunUntilCompleted(member, Compact(member));
        }
    }

    private static Task<CommandResult> Compact(TestMember member) =>
        member.Node.ProposeAsync(new Command { Compact = new() { Revision = member.Node.Store.Revision } });

    private static TestMember StartCompaction(Func<NodeOptions, NodeOptions> configure)
    {
        var cluster = new TestCluster(1, configure).Elect();
        var member = cluster.Leader;
        for (var i = 0; i < Revisions; i++)
            cluster.Complete(member.Put("a", $"{i}"));
        RunUntilCompleted(member, Compact(member));
        return member;
    }

    /// <summary>Unlike <see cref="TestCluster.Complete"/>, returns before the member is idle.</summary>
    private static void RunUntilCompleted(TestMember member, Task request)
    {
        while (!request.IsCompleted)
            Assert.True(member.Node.RunIteration() | member.Log.Sync(), "the request must complete without a tick");
        Assert.True(request.IsCompletedSuccessfully);
    }
}
