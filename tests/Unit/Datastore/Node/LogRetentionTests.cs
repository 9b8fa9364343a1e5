// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node.Ports;
using Raft.Node.Snapshots;

namespace Raft.Node.Tests;

/// <summary>The spare log has 1,000 segments of 16 MiB and one entry each, and the sizes are in segments.</summary>
public sealed class LogRetentionTests
{
    private const long SegmentBytes = 16 << 20;

    [Theory]
    [InlineData("the useful size stays", 100, 400, 0, 60, null, 100)]
    [InlineData("a tight volume keeps nothing", -1, -1, 0, 60, 10, 0)]
    [InlineData("old segments go", 100, 400, 2, 60, null, 31)]
    [InlineData("so do segments from the future", 100, 400, -2, 60, null, 31)]
    [InlineData("a member holds its entries", 100, 400, 0, 60, 400, 400)]
    [InlineData("also beyond the age", 100, 400, 2, 60, 150, 150)]
    [InlineData("and without a retention", 100, 400, 0, 0, 150, 150)]
    [InlineData("but not for more than six hours", 100, 400, 2, 60, 200, 31)]
    [InlineData("nor beyond the size that it may hold", 100, 400, 0, 60, 401, 100)]
    public void Keeps_what_is_useful(string rule, int useful, int held, int minutesEach, int retentionMinutes, int? behind, int kept)
    {
        var options = new NodeOptions
        {
            Consensus = new() { Id = new(1), Random = static _ => 0 },
            NewMemberId = static () => 2,
            LogRetentionMs = retentionMinutes * 60_000L,
        };
        SpareSegment[] segments =
            [.. Enumerable.Range(1, 1_000)
                .Select(last => new SpareSegment(new((ulong)last), SegmentBytes, (last - 1_000L) * minutesEach * 60_000))];

        var oldest = LogRetention.FindOldest(
            options, segments, new(0, 0, useful * SegmentBytes, held * SegmentBytes), compacted: new(1_001),
            behind is { } count ? new LogIndex((ulong)(1_001 - count)) : null, unixMs: 0);

        Assert.Equal((rule, kept), (rule, 1_001 - (int)oldest.Value));
    }
}
