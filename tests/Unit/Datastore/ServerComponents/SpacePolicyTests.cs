// SPDX-License-Identifier: Apache-2.0

using Raft.Server.Upkeep.Space;
using Raft.Storage;

namespace Raft.ServerComponents.Tests;

/// <summary>Sizes are in MiB. The quota is 1,000, and the reserve is 64.</summary>
public sealed class SpacePolicyTests
{
    private const long MiB = 1 << 20;

    private static readonly Dictionary<string, (SpaceFacts Facts, RewriteReason Rewrite, bool Alarm)> Decisions = new()
    {
        ["a store at its quota"] = (Store(1_000, 1_000), RewriteReason.None, false),
        ["puts beyond the quota"] = (Store(1_001, 1_001), RewriteReason.None, true),
        ["puts beyond the quota, and too low an estimate"] = (Store(1_001, 900, obsolete: 0), RewriteReason.None, true),
        ["garbage beyond the quota"] = (Store(1_020, 990), RewriteReason.Quota, false),
        ["the same, with too high an estimate"] = (Store(1_020, 1_010), RewriteReason.Quota, false),
        ["the same, soon after a rewrite"] = (After(Store(1_020, 990), age: 29, duration: 1), RewriteReason.None, false),
        ["the same, soon after a long rewrite"] = (After(Store(1_020, 990), age: 599, duration: 60), RewriteReason.None, false),
        ["the same, later"] = (After(Store(1_020, 990), age: 600, duration: 60), RewriteReason.Quota, false),
        ["the same, during a rewrite"] = (Store(1_020, 990) with { IsRewriting = true }, RewriteReason.None, false),
        ["the same, after a failed rewrite"] = (After(Store(1_020, 990), 1, 1, misses: 1, hasFailed: true), RewriteReason.None, true),
        ["the same, before the first scan"] = (Store(1_020, 990) with { InUseBytes = null }, RewriteReason.None, false),
        ["much garbage beyond the quota"] = (After(Store(1_120, 990), age: 60, duration: 60), RewriteReason.Garbage, false),
        ["garbage up to twice the quota"] = (Store(2_000, 500), RewriteReason.Garbage, false),
        ["garbage beyond twice the quota"] = (Store(2_001, 500), RewriteReason.Garbage, true),
        ["the same, from a replay"] = (Store(2_001, 500) with { WasCatchingUp = true }, RewriteReason.Garbage, false),
        ["a replay beyond the quota"] = (Store(1_500, 1_500) with { IsBehind = true }, RewriteReason.None, false),
        ["the same, until its history is removed"] = (
            Store(1_500, 1_500) with { WasCatchingUp = true, HasCompactionWork = true }, RewriteReason.None, false),
        ["the same, if nothing is left to remove"] = (Store(1_500, 1_500) with { WasCatchingUp = true }, RewriteReason.None, true),
        ["history that is about to be compacted"] = (Store(1_500, 1_500, 0) with { RemovableBytes = 600 * MiB }, RewriteReason.None, false),
        ["the same, after a burst"] = (Store(3_000, 1_500) with { RemovableBytes = 1_400 * MiB }, RewriteReason.Garbage, false),
        ["the same, with too many keys"] = (Store(1_500, 1_500, 0) with { RemovableBytes = 400 * MiB }, RewriteReason.None, true),
        ["too much data, and garbage"] = (Store(1_300, 1_100), RewriteReason.Garbage, true),
        ["more garbage than data"] = (Store(260, 130), RewriteReason.Garbage, false),
        ["less garbage than data"] = (Store(500, 300), RewriteReason.None, false),
        ["the same, at 60% of the quota"] = (Store(600, 400), RewriteReason.Garbage, false),
        ["little garbage"] = (Store(120, 1), RewriteReason.None, false),
        ["garbage that only the estimate sees"] = (Store(900, 100, obsolete: 1), RewriteReason.None, false),
        ["garbage right after a rewrite"] = (After(Store(900, 100), age: 9, duration: 10), RewriteReason.None, false),
        ["garbage that a backup has retained"] = (After(Store(900, 100), age: 16, duration: 1, misses: 4), RewriteReason.None, false),
        ["the same, later on"] = (After(Store(900, 100), age: 17, duration: 1, misses: 4), RewriteReason.Garbage, false),
        ["the same, on a full volume"] = (After(Store(900, 100, free: 60), 11, 1, misses: 9), RewriteReason.Garbage, false),
        ["the same, after days"] = (After(Store(900, 100), age: 961, duration: 1, misses: 500), RewriteReason.Garbage, false),
        ["an alarm without garbage"] = (Store(500, 500, obsolete: 0) with { HasAlarm = true }, RewriteReason.None, false),
        ["an alarm and a delete"] = (Store(500, 499) with { HasAlarm = true }, RewriteReason.Quota, false),
        ["an alarm and a compaction"] = (
            After(Store(500, 500), age: 0, duration: 9, misses: 3) with { HasAlarm = true, HasNewCompaction = true },
            RewriteReason.Quota, false),
        ["some garbage on a full volume"] = (Store(500, 492, free: 60), RewriteReason.Garbage, false),
        ["almost no garbage on a full volume"] = (Store(500, 499, free: 60), RewriteReason.None, false),
        ["the same, while deletes wait"] = (Store(500, 499, free: 40), RewriteReason.Garbage, false),
        ["the same, on an unlimited volume"] = (
            Store(500, 490) with { Volume = Volume.From(long.MaxValue, long.MaxValue) }, RewriteReason.None, false),
        ["zeros beyond the quota"] = (Store(1_001, 1_001) with { SavedBytes = 1_000 * MiB }, RewriteReason.None, true),
        ["garbage that takes little of a small volume"] = (
            Store(500, 450, obsolete: 400, free: 264) with { SavedBytes = 400 * MiB }, RewriteReason.None, false),
        ["oversized files"] = (Store(500, 500) with { HasOversizedFiles = true }, RewriteReason.OversizedFiles, false),
        ["small files"] = (Store(500, 500) with { HasManySmallFiles = true }, RewriteReason.SmallFiles, false),
    };

    public static TheoryData<string> Situations => [.. Decisions.Keys];

    [Theory]
    [MemberData(nameof(Situations))]
    public void Decides_on_the_rewrite_and_the_alarm(string situation)
    {
        var (facts, rewrite, alarm) = Decisions[situation];

        var plan = SpacePolicy.Decide(facts);

        Assert.Equal((rewrite, alarm), (plan.Rewrite, plan.ExceedsQuota));
    }

    [Theory]
    [InlineData("a small store keeps the least useful log", 10, 50_000, 0, false, 49_926, false, 256, 276)]
    [InlineData("a large store keeps half of its size", 3_000, 50_000, 0, false, 49_926, false, 1_500, 6_256)]
    [InlineData("half of the slack stays free", 1_000, 1_456, 0, false, 1_382, false, 100, 200)]
    [InlineData("the spare log counts as free", 1_000, 1_356, 100, false, 1_382, false, 100, 200)]
    [InlineData("a tight volume keeps no log, and counts merges", 1_000, 1_156, 0, false, 1_050, true, -50, -100)]
    [InlineData("small files stay for a while", 1_000, 1_456, 0, true, 1_350, true, 100, 200)]
    [InlineData("but not forever", 1_000, 2_512, 0, true, 2_438, false, 500, 1_256)]
    public void Decides_on_the_room_the_files_and_the_log(
        string rule, long store, long free, long spare, bool wasTight, long room, bool isTight, long useful, long held)
    {
        var (report, fit, _, _, _) = SpacePolicy.Decide(Store(store, store, free: free) with
        {
            SpareLogBytes = spare * MiB,
            UsesSmallFiles = wasTight,
            UnflushedBytes = 10 * MiB,
            UnmergedBytes = 500 * MiB,
        });

        Assert.Equal(
            (rule, room, isTight, useful, held),
            (rule, report.RoomBytes / MiB, fit.FileBytes is not null, report.SpareLogBytes / MiB, report.HeldLogBytes / MiB));
    }

    [Fact]
    public void Compression_adds_no_room_and_keeps_the_spare_log_within_the_size_of_the_files()
    {
        var (report, fit, _, _, _) = SpacePolicy.Decide(
            Store(3_000, 3_000, free: 2_100) with { SavedBytes = 2_400 * MiB, UnflushedBytes = 10 * MiB });

        Assert.Equal((2_026, 600, null), (report.RoomBytes / MiB, report.SpareLogBytes / MiB, fit.FileBytes));
    }

    [Theory]
    [InlineData(false, 50, false)]
    [InlineData(true, 50, true)]
    [InlineData(true, 70, false)]
    public void Only_a_rewrite_whose_output_fits_may_merge_more_than_the_free_space(bool isRewriting, long inUse, bool isUnlimited) =>
        Assert.Equal(
            isUnlimited ? long.MaxValue : 84 * MiB,
            SpacePolicy.Decide(Store(900, inUse, free: 100) with { IsRewriting = isRewriting }).Fit.MergeBytes);

    [Theory]
    [InlineData(50_000, true)]
    [InlineData(2_600, true)]
    [InlineData(2_400, false)]
    [InlineData(100, false)]
    public void Obsolete_files_are_deleted_at_once_long_before_the_volume_is_tight(long free, bool spreads) =>
        Assert.Equal(spreads, SpacePolicy.Decide(Store(1_000, 1_000, free: free)).Fit.SpreadsDeletions);

    private static SpaceFacts Store(long total, long inUse, long? obsolete = null, long free = 50_000) =>
        new(new(100_000 * MiB, free * MiB), 1_000 * MiB, total * MiB)
        {
            InUseBytes = inUse * MiB,
            ObsoleteBytes = (obsolete ?? total - inUse) * MiB,
        };

    private static SpaceFacts After(SpaceFacts facts, int age, int duration, int misses = 0, bool hasFailed = false) =>
        facts with { LastRewrite = new(TimeSpan.FromSeconds(age), TimeSpan.FromSeconds(duration), misses, hasFailed) };
}
