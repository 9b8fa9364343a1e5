// SPDX-License-Identifier: Apache-2.0

using Raft.Client.Commands;

namespace Raft.Agent.Tests.Commands;

public sealed class TimelineTests
{
    private static readonly DateTimeOffset Start = new(2027, 1, 7, 0, 0, 0, TimeSpan.Zero);

    [Fact]
    public void The_readme_shows_the_timeline_of_a_restore_in_place()
    {
        var original = new TimelineBar(
            "7c41d09e55aa3b02", [At(0), At(6), At(12), At(18), At(24), At(30)], [(At(0), At(15)), (At(18), At(34.9))]);
        var restored = new TimelineBar("e0b6a1f4c2d97731", [At(34.95)], [(At(34.95), At(38))])
        {
            Parent = original.Id,
            ForkAt = At(34.7),
            IsLatest = true,
        };

        var bars = BackupTimeline.Draw("Timeline of default/sample in store backups", [restored, original]);
        var drawn = $"{bars}\n\n{BackupTimeline.Legend}\n";

        Assert.True(File.ReadAllText(Repository.Find("README.md")).Contains(drawn, StringComparison.Ordinal), drawn);
    }

    [Fact]
    public void Short_gaps_and_recent_forks_stay_visible_beside_a_long_history()
    {
        var original = new TimelineBar("a", [At(0), At(100.01)], [(At(0), At(100)), (At(100.01), At(720))]);
        var restored = new TimelineBar("b", [At(720.01)], []) { Parent = "a", ForkAt = At(719.99) };

        var bars = BackupTimeline.Draw("title", [original, restored]).Split('\n').Where(line => line is ['a' or 'b', ..]).ToList();

        Assert.Matches(@"^a +B=+\.+B=+\+=+$", bars[0]);
        Assert.Matches(@"^b +\\-+B$", bars[1]);
        Assert.Equal(bars[0].IndexOf('+', StringComparison.Ordinal), bars[1].IndexOf('\\', StringComparison.Ordinal));
    }

    [Fact]
    public void Any_histories_fit_into_80_columns()
    {
        var random = new Random(1);
        for (var round = 0; round < 300; round++)
        {
            var bars = Enumerable.Range(0, random.Next(1, 12)).Select(number =>
            {
                var times = Enumerable.Range(0, random.Next(1, 9)).Select(_ => At(random.Next(round + 1))).Order().ToList();
                var periods = times.Chunk(2).Where(pair => pair.Length == 2).Select(pair => (pair[0], pair[1]));
                return new TimelineBar($"ffffffffffffffff.{number}", times, [.. periods])
                {
                    Parent = $"ffffffffffffffff.{random.Next(14)}",
                    ForkAt = random.Next(3) == 0 ? null : At(random.Next(-5, round + 5)),
                    IsLatest = true,
                };
            });

            Assert.All(BackupTimeline.Draw("title", [.. bars]).Split('\n'), line => Assert.InRange(line.Length, 1, 80));
        }
    }

    private static DateTimeOffset At(double hours) => Start.AddMinutes(Math.Round(hours * 60, 1));
}
