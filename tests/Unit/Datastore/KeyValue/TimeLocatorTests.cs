// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol;

namespace Raft.KeyValue.Tests;

public sealed class TimeLocatorTests
{
    private const long Target = 30_000;

    /// <summary>The numbers are seconds, the target is 30, and each bar is an expected place.</summary>
    [Theory]
    [InlineData("10 20 30 | 40 50")]
    [InlineData("| 40 50")]
    [InlineData("10 20 |")]
    [InlineData("10 90 20 | 40 50")]
    [InlineData("10 90 91 92 93 94 20 | 40 50")]
    [InlineData("10 20 | 40 5 50")]
    [InlineData("10 20 | 40 1 2 3 4 50")]
    [InlineData("10 90 12 91 14 15 92 16 18 | 40 93 42 43")]
    [InlineData("10 90 12 1 14 20 | 40 91 42 2 44 45")]
    [InlineData("29.5 29.9 | 30.1 29.8 30.3 29.9 31")]
    [InlineData("29.5 3600 29.6 29.7 | 30.1")]
    [InlineData("10 | 40 20 | 50")]
    [InlineData("20 | 40 10 20 | 35")]
    [InlineData("10 | 90 91 | 40 50")]
    [InlineData("10 20 | 1 2 | 40")]
    [InlineData("10 20 | 40 5 |")]
    public void Finds_the_places_that_fit(string timestamps)
    {
        var (locator, count) = (new TimeLocator(Target), 0);
        List<Place> expected = [];
        foreach (var word in timestamps.Split(' '))
        {
            if (word == "|")
                expected.Add(new(count));
            else
                locator.Add((long)(1000 * decimal.Parse(word, System.Globalization.CultureInfo.InvariantCulture)), new(count++));
        }

        Assert.Equal(expected, locator.Complete(new(count)));
    }

    [Fact]
    public void Of_two_clocks_that_always_disagree_each_has_its_place()
    {
        var locator = new TimeLocator(1_000_000);
        for (var second = 0; second < 2_000; second++)
            locator.Add(1000L * (second + (second % 2 * 600)), new(second));

        var places = locator.Complete(new(2_000));

        Assert.InRange(places.Count, 2, 8);
        Assert.Contains(new(401), places);
        Assert.Contains(new(1001), places);
    }
}
