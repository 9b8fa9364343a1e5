// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol;

namespace Raft.KeyValue.Tests;

public sealed class RevisionJumpTests
{
    private static readonly DateTimeOffset Now = new(2027, 1, 1, 0, 0, 0, TimeSpan.Zero);

    [Fact]
    public void Two_restores_of_a_backup_from_just_after_a_recovery_are_a_minute_of_writes_apart()
    {
        var backup = RevisionJump.After(5, 0, Now) + 100;

        var (first, second) = (RevisionJump.After(backup, 0, Now.AddMinutes(1)), RevisionJump.After(backup, 0, Now.AddMinutes(2)));

        Assert.True(first > backup);
        Assert.Equal(60 * 100_000, second - first);
    }

    [Theory]
    [InlineData(1970)]
    [InlineData(2026)]
    [InlineData(2049)]
    [InlineData(9999)]
    public void A_clock_that_is_behind_or_implausible_adds_between_one_and_two_billions_and_never_the_same(int year)
    {
        var (stored, now) = (RevisionJump.After(1, 0, Now), new DateTimeOffset(year, 1, 1, 0, 0, 0, TimeSpan.Zero));

        var first = RevisionJump.After(stored, Now.ToUnixTimeMilliseconds(), now);
        var second = RevisionJump.After(stored, Now.ToUnixTimeMilliseconds(), now.AddMinutes(1));

        Assert.InRange(first - stored, 1_000_000_000, 2_000_000_000);
        Assert.NotEqual(first, second);
    }

    [Fact]
    public void Restores_of_data_that_is_ahead_of_the_clock_rise_with_the_clock()
    {
        var ahead = RevisionJump.RevisionAt(Now.AddDays(1));

        var revisions = Enumerable.Range(1, 23)
            .Select(hours => RevisionJump.After(ahead, Now.ToUnixTimeMilliseconds(), Now.AddHours(hours)))
            .ToList();

        Assert.True(revisions[0] > ahead + RevisionJump.Margin);
        Assert.All(revisions.Zip(revisions.Skip(1)), pair => Assert.Equal(3600 * 100_000, pair.Second - pair.First));
    }

    [Theory]
    [InlineData(1_000_000_005, null, true)]
    [InlineData(1_000_000_005, 900L, false)]
    [InlineData(1_000_000_005, 22_000_000_000_000, true)]
    [InlineData(RevisionJump.BumpMax, null, false)]
    public void A_bump_is_too_small_below_the_stored_revisions_or_else_below_the_clock(long revision, long? stored, bool isTooSmall) =>
        Assert.Equal(isTooSmall, RevisionJump.DescribeShortfall(revision, stored, Now) is not null);

    [Fact]
    public void No_clock_leads_to_15_digits() => Assert.All(
        Enumerable.Range(1, 9999),
        year => Assert.InRange(RevisionJump.After(1, 0, new(year, 12, 31, 0, 0, 0, TimeSpan.Zero)), 2, 9.5e13));
}
