// SPDX-License-Identifier: Apache-2.0

using Raft.Server.Upkeep.Corruption;

namespace Raft.ServerComponents.Tests;

/// <summary>Tests how corrupt members are identified from their hashes. The local member has ID 1 and hash 10.</summary>
public sealed class CorruptionVerdictTests
{
    private const uint Own = 10;

    private static readonly HashRange Range = new(20, 5);

    [Theory]
    [InlineData("all members agree", new uint[] { 10, 10 })]
    [InlineData("no responses", new uint[] { })]
    [InlineData("one other member", new uint[] { 10, 11 }, 3ul)]
    [InlineData("this member", new uint[] { 11, 11 }, 1ul)]
    [InlineData("no majority of two", new uint[] { 11 }, 0ul)]
    [InlineData("no majority of three", new uint[] { 11, 12 }, 0ul)]
    [InlineData("two groups of two", new uint[] { 10, 11, 11 }, 0ul)]
    [InlineData("two other members", new uint[] { 10, 11, 10, 12 }, 3ul, 5ul)]
    [InlineData("this member and another one", new uint[] { 11, 11, 12, 11 }, 1ul, 4ul)]
    public void Flags_members_whose_hash_differs_from_the_majority(string description, uint[] others, params ulong[] corrupt) =>
        Assert.True(CorruptionVerdict.FindCorruptMembers(1, Compared(others)).SequenceEqual(corrupt), description);

    [Fact]
    public void Does_not_compare_hashes_of_different_ranges()
    {
        HashComparison[] comparisons = [new(2, Range, 11, Own), new(3, Range with { Revision = 19 }, 11, 9)];
        Assert.Equal([CorruptionVerdict.UnknownMember], CorruptionVerdict.FindCorruptMembers(1, comparisons));
        // Peers that match the local member count as agreeing with each other, even if they were compared over different ranges.
        comparisons = [new(2, Range, Own, Own), new(3, Range with { Revision = 19 }, 9, 9), new(4, Range, 11, Own)];
        Assert.Equal([4ul], CorruptionVerdict.FindCorruptMembers(1, comparisons));
    }

    [Theory]
    [InlineData(true, new uint[] { })]
    [InlineData(true, new uint[] { 10, 10 })]
    [InlineData(true, new uint[] { 10, 11 })]
    [InlineData(true, new uint[] { 10, 10, 11, 11 })]
    [InlineData(false, new uint[] { 11 })]
    [InlineData(false, new uint[] { 11, 11 })]
    [InlineData(false, new uint[] { 11, 12 })]
    [InlineData(false, new uint[] { 10, 11, 11 })]
    public void A_member_whose_hash_differs_from_the_majority_does_not_serve_clients(bool serves, uint[] others) =>
        Assert.Equal(serves, CorruptionVerdict.CanServe(Compared(others)));

    [Theory]
    [InlineData("unchanged", 20, 5, true, false)]
    [InlineData("up to date", 25, 8, true, false)]
    [InlineData("behind", 15, 3, false, false)]
    [InlineData("behind, but reported as current", 15, 5, true, true)]
    [InlineData("without a compaction", 20, 3, true, true)]
    [InlineData("uncommitted revision", 26, 5, true, true)]
    [InlineData("unknown compaction", 20, 9, false, true)]
    public void Detects_impossible_revisions(
        string description, long revision, long compacted, bool isCurrent, bool isImpossible) =>
        Assert.True(isImpossible == CorruptionVerdict.IsImpossible(Range, new(25, 8), new(revision, compacted), isCurrent), description);

    [Fact]
    public void Intersecting_hash_ranges_keeps_only_the_revisions_that_both_members_can_read()
    {
        Assert.Equal(new(15, 7), new HashRange(15, 5).Intersect(new(20, 7)));
        Assert.False(new HashRange(15, -1).Intersect(new(20, 15)).IsEmpty);
        Assert.True(new HashRange(15, -1).Intersect(new(20, 16)).IsEmpty);
    }

    private static HashComparison[] Compared(uint[] others) =>
        [.. others.Select((hash, i) => new HashComparison((ulong)i + 2, Range, hash, Own))];
}
