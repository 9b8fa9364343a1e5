// SPDX-License-Identifier: Apache-2.0

using Raft.Server.Upkeep.Space;

namespace Raft.ServerComponents.Tests;

/// <summary>The quota is 1,000 bytes.</summary>
public sealed class QuotaCompactionPolicyTests
{
    private const long LargeVolume = 1_000_000;

    [Theory]
    [InlineData(790, 700, null, 0)]
    [InlineData(800, 700, false, 100)]
    [InlineData(940, 700, false, 240)]
    [InlineData(950, 700, true, 100)]
    [InlineData(1_400, 1_300, true, 550)]
    [InlineData(990, 19, null, 0)]
    public void Old_history_goes_first_and_only_as_much_as_needed(long inUse, long history, bool? isUrgent, long bytes)
    {
        var cut = QuotaCompactionPolicy.Decide(Store(inUse, history), LargeVolume);

        Assert.Equal((isUrgent, bytes), (cut?.IsUrgent, cut?.Bytes ?? 0));
    }

    [Fact]
    public void With_an_alarm_recent_history_goes_until_the_operator_can_disarm_it() =>
        Assert.Equal(new(IsUrgent: true, 50), QuotaCompactionPolicy.Decide(Store(900, 500) with { HasAlarm = true }, LargeVolume));

    [Fact]
    public void An_unfinished_compaction_causes_no_second_one() =>
        Assert.Null(QuotaCompactionPolicy.Decide(Store(990, 900) with { HasCompactionWork = true }, LargeVolume));

    [Theory]
    [InlineData(0, true)]
    [InlineData(360, false)]
    public void A_volume_below_the_quota_takes_its_place_unless_compression_makes_room(long savedBytes, bool compacts) =>
        Assert.Equal(compacts, QuotaCompactionPolicy.Decide(Store(400, 300) with { SavedBytes = savedBytes }, quorumRoom: 100) is not null);

    private static SpaceFacts Store(long inUse, long history) =>
        new(default, QuotaBytes: 1_000, inUse) { InUseBytes = inUse, RemovableBytes = history };
}
