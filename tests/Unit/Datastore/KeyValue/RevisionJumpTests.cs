// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol;

namespace Raft.KeyValue.Tests;

public sealed class RevisionJumpTests
{
    private static readonly DateTimeOffset Now = new(2027, 1, 1, 0, 0, 0, TimeSpan.Zero);

    [Fact]
    public void Two_restores_of_a_backup_from_just_after_a_recovery_are_a_minute_of_writes_apart()
    {
        var backup = RevisionJump.After(5, Now) + 100;

        var (first, second) = (RevisionJump.After(backup, Now.AddMinutes(1)), RevisionJump.After(backup, Now.AddMinutes(2)));

        Assert.True(first > backup);
        Assert.Equal(60 * 100_000, second - first);
    }

    [Theory]
    [InlineData(1970)]
    [InlineData(2026)]
    [InlineData(2049)]
    [InlineData(9999)]
    public void A_clock_that_is_behind_or_implausible_adds_a_billion(int year)
    {
        var stored = RevisionJump.After(1, Now);

        Assert.Equal(stored + 1_000_000_000, RevisionJump.After(stored, new(year, 1, 1, 0, 0, 0, TimeSpan.Zero)));
    }

    [Fact]
    public void No_clock_leads_to_15_digits() => Assert.All(
        Enumerable.Range(1, 9999), year => Assert.InRange(RevisionJump.After(1, new(year, 12, 31, 0, 0, 0, TimeSpan.Zero)), 2, 9.5e13));
}
