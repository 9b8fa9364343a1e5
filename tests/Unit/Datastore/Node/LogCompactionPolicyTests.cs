// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node.Snapshots;

namespace Raft.Node.Tests;

public sealed class LogCompactionPolicyTests
{
    /// <summary>The log contains 100 entries. The policy keeps 5 entries, and up to 20 for followers that need them.</summary>
    [Theory]
    [InlineData("without active followers", 100, null, 95)]
    [InlineData("a follower has all entries", 100, 100, 95)]
    [InlineData("a follower needs some entries", 100, 88, 88)]
    [InlineData("a follower needs too many entries", 100, 20, 80)]
    [InlineData("only a part is flushed", 50, null, 45)]
    public void Compaction_retains_entries_for_lagging_followers(string name, int flushed, int? lowestMatch, int expected)
    {
        var policy = new LogCompactionPolicy(Options(snapshotEntries: 10, catchUpEntries: 5));
        for (var i = 1; i <= 100; i++)
            policy.AddApplied([Entry(i, bytes: 1)]);

        var actual = policy.GetCompactionIndex(Index(flushed), lowestMatch is { } index ? Index(index) : null);
        Assert.True(Index(expected) == actual, $"{name}: expected {expected}, got {actual}");
    }

    [Fact]
    public void Limits_the_size_of_the_retained_entries()
    {
        var policy = new LogCompactionPolicy(Options(snapshotEntries: 1000, catchUpEntries: 500) with { SnapshotBytes = 100 });
        for (var i = 1; i <= 9; i++)
        {
            policy.AddApplied([Entry(i, bytes: 10)]);
            Assert.False(policy.IsDue);
        }

        policy.AddApplied([Entry(10, bytes: 10)]);
        Assert.True(policy.IsDue);
        policy.HandleFlushStarted();
        Assert.False(policy.IsDue);
        Assert.Equal(Index(5), policy.GetCompactionIndex(Index(10), lowestMatch: null));
        Assert.Equal(Index(2), policy.GetCompactionIndex(Index(10), lowestMatch: Index(2)));
    }

    private static LogIndex Index(int value) => new((ulong)value);

    private static LogEntry Entry(int index, int bytes) =>
        new(new EntryId(new Term(1), Index(index)), EntryKind.Command, new byte[bytes]);

    private static NodeOptions Options(int snapshotEntries, int catchUpEntries) => new()
    {
        Consensus = new ConsensusOptions { Id = new MemberId(1), Random = static _ => 0 },
        NewMemberId = static () => 9,
        SnapshotEntries = snapshotEntries,
        CatchUpEntries = catchUpEntries,
        LagFactorMax = 2,
    };
}
