// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Layout;
using Raft.Agent.Retention;
using Raft.Agent.Tests.Harness;
using Raft.AgentApi;
using Xunit.Sdk;

namespace Raft.Agent.Tests.Retention;

[Trait("Starts", "nothing")]
public sealed class RetentionSelectionTests
{
    private const string VerifiedLost = "The newest verified backup was deleted";

    [Fact]
    [Trait("Scenario", "B10")]
    public void Agrees_with_a_model_on_random_histories_of_one_year() => CheckHistories(new BackupSafeguards());

    [Fact]
    [Trait("Scenario", "B13")]
    public void The_model_comparison_fails_if_the_last_verified_backup_is_deleted()
    {
        var detected = Assert.Throws<FalseException>(() => CheckHistories(new WithoutProtection()));

        Assert.StartsWith(VerifiedLost, detected.Message, StringComparison.Ordinal);
    }

    /// <summary>One backup a day, from day 1 to day 10. Three days of them must remain.</summary>
    [Theory]
    [InlineData("a write of day 2 is a year ahead", false, new ulong[] { 1, 2, 3, 4, 5, 6 })]
    [InlineData("backup 9 is a year behind", false, new ulong[] { 1, 2, 3, 4, 5, 6 })]
    [InlineData("backup 9 is a year behind", true, new ulong[] { 1, 2, 3, 4, 5 })]
    [InlineData("backup 9 is a year ahead", true, new ulong[] { 1, 2, 3, 4, 5 })]
    public void A_wrong_clock_neither_expires_a_needed_backup_nor_stops_the_retention(string fault, bool isDaily, ulong[] expired)
    {
        var start = new DateTimeOffset(2026, 1, 1, 12, 0, 0, TimeSpan.Zero);
        var backups =
            from day in Enumerable.Range(1, 10).Reverse()
            let years = fault[0] == 'b' && day == 9 ? (fault.EndsWith("ahead", StringComparison.Ordinal) ? 1 : -1) : 0
            let backup = SampleBackups.Create((ulong)day, start.AddDays(day).AddYears(years))
            let clock = fault[0] == 'a' && day >= 2 ? start.AddYears(1) : start.AddDays(day)
            select backup with { Manifest = backup.Manifest with { Clock = clock } };
        var policy = isDaily ? new RetentionSettings(Daily: 3) : new(RecoveryWindowDays: 3);

        Assert.Equal(expired, RetentionSelection.Create([.. backups], policy, start.AddDays(10), new()).Expired.Select(IndexOf));
    }

    private static void CheckHistories(BackupSafeguards safeguards)
    {
        for (var seed = 0; seed < ScenarioSize.Select(300, 10_000); seed++)
        {
            var random = new Random(seed);
            var policy = new RetentionSettings(Count(10), Count(10), Count(6), Count(13), Count(30));
            var start = new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero).AddDays(random.Next(1500));
            var (verifiedPercent, index) = (Count(50), 0UL);
            List<StoredBackup> backups = [];
            for (var now = start; now < start.AddYears(1);)
            {
                var integrity = random.Next(100) < verifiedPercent ? BackupIntegrity.Verified
                    : random.Next(15) == 0 ? BackupIntegrity.Damaged
                    : BackupIntegrity.Unverified;
                backups.Insert(0, SampleBackups.Create(++index, now, integrity));
                now = now.AddHours(1 + random.Next(random.Next(40) == 0 ? 1200 : 36));
                if (random.Next(20) > 0)
                    continue;

                var selection = RetentionSelection.Create(backups, policy, now, safeguards);
                Check(backups, selection, policy, now, seed);
                backups = [.. backups.ExceptBy(selection.Expired.Select(IndexOf), IndexOf)];
            }

            int Count(int limit) => random.Next(3) == 0 ? 0 : random.Next(limit);
        }
    }

    private static void Check(List<StoredBackup> all, RetentionSelection selection, RetentionSettings policy, DateTimeOffset now, int seed)
    {
        var expired = selection.Expired.Select(IndexOf).ToHashSet();
        if (all.Find(backup => backup.Integrity == BackupIntegrity.Verified) is { } verified)
            Assert.False(expired.Contains(IndexOf(verified)) || IndexOf(verified) < selection.FirstNeededIndex, $"{VerifiedLost} ({seed})");

        for (var position = 0; position < all.Count; position++)
        {
            var (keep, keepLog) = Model(all[position], all[..position], policy, now);
            Assert.True(keep != expired.Contains(IndexOf(all[position])), $"The selection differs from the model ({seed})");
            Assert.True(!keepLog || selection.FirstNeededIndex <= IndexOf(all[position]), $"Required log was deleted ({seed})");
        }
    }

    /// <summary>
    /// The reference model. It compares a backup with all newer backups, and computes the periods independently of the production code.
    /// </summary>
    private static (bool Keep, bool KeepLog) Model(
        StoredBackup backup, List<StoredBackup> newer, RetentionSettings policy, DateTimeOffset now)
    {
        if (policy == new RetentionSettings())
            return (true, true);
        var isSuperseded = newer.Exists(other => other.Integrity == BackupIntegrity.Verified);
        if (backup.Integrity == BackupIntegrity.Damaged)
            return (!isSuperseded, false);

        var times = newer.Where(other => other.Integrity != BackupIntegrity.Damaged).Select(other => other.Manifest.StartedAt).ToList();
        var keepLog = times.Count < policy.Last
            || times.TrueForAll(time => time > now.AddDays(-policy.RecoveryWindowDays))
            || (backup.Integrity == BackupIntegrity.Verified && !isSuperseded);
        var keep = keepLog
            || IsSelected(policy.Daily, time => time.Ticks / TimeSpan.TicksPerDay)
            || IsSelected(policy.Weekly, time => time.Ticks / TimeSpan.TicksPerDay / 7) // tick 0 is a Monday
            || IsSelected(policy.Monthly, time => (time.Year * 12) + time.Month);
        return (keep, keepLog);

        bool IsSelected(int count, Func<DateTimeOffset, long> getPeriod) =>
            times.Select(getPeriod).ToHashSet() is var later
            && later.Count < count && !later.Contains(getPeriod(backup.Manifest.StartedAt));
    }

    private static ulong IndexOf(StoredBackup backup) => backup.Manifest.LogIndex;

    private sealed class WithoutProtection : BackupSafeguards
    {
        public override StoredBackup? FindLastVerified(IEnumerable<StoredBackup> newestFirst) => null;
    }
}
