// SPDX-License-Identifier: Apache-2.0

using System.Text.Json;

namespace Raft.World.Tests;

/// <summary>Tests lab links and run recordings.</summary>
public sealed class ScenarioTests
{
    private const string Link =
        "v=1&members=5&seed=7&rule=half-quorum&do=10+timeout+1,1000+cut+1+/+2+3,1200+drop+AppendRequest+1+3&at=2500";

    [Fact]
    public void Parsing_and_formatting_a_link_reproduces_it_exactly() => Assert.Equal(Link, Scenario.Parse("#" + Link).ToString());

    [Theory]
    [InlineData("v=2")]
    [InlineData("members=8")]
    [InlineData("members=x")]
    [InlineData("do=10")]
    [InlineData("do=-1+heal")]
    [InlineData("do=10+put+%3Cscript%3E")]
    [InlineData("at=99999999")]
    public void Rejects_invalid_links(string link) => Assert.Throws<FormatException>(() => Scenario.Parse(link));

    [Theory]
    [InlineData("explode 1")]
    [InlineData("crash")]
    [InlineData("crash one")]
    [InlineData("cut 1 2")]
    [InlineData("stage 1")]
    [InlineData("stage 1 x")]
    [InlineData("drop Letter 1 2")]
    [InlineData("add 99")]
    [InlineData("put")]
    public void Rejects_invalid_actions(string action) =>
        Assert.Throws<FormatException>(() => Cluster.Run(Scenario.Parse($"do=10+{action.Replace(' ', '+')}&at=20")));

    [Fact]
    public void Recording_in_chunks_produces_the_same_frames_as_a_single_call()
    {
        var whole = new Recorder(Scenario.Parse(Link));
        var parts = new Recorder(Scenario.Parse(Link));

        var expected = Frames(whole.Record(0, 2500));
        var actual = Enumerable.Range(0, 25).SelectMany(part => Frames(parts.Record(0, (part + 1) * 100))).ToList();

        Assert.Equal(expected, actual);
        Assert.Equal(whole.Hash, parts.Hash);
    }

    [Fact]
    public void A_recording_can_start_in_the_middle_of_a_run()
    {
        var whole = Frames(new Recorder(Scenario.Parse(Link)).Record(0, 2500));
        var end = Frames(new Recorder(Scenario.Parse(Link)).Record(1000, 2500));

        Assert.Equal(5, JsonDocument.Parse(end[0]).RootElement.GetProperty("members").GetArrayLength());
        Assert.Equal(whole[^end.Count..][1..], end[1..]);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1000)]
    public void A_recording_can_be_resumed_after_it_reaches_the_event_limit(long from)
    {
        var recorder = new Recorder(Scenario.Parse(Link));
        var parts = new List<List<string>>();

        while (!recorder.IsComplete)
            parts.Add(Frames(recorder.Record(from, 2500, eventsMax: 10)));

        Assert.All(parts.Skip(1), static part => Assert.InRange(part.Count, 0, 10));
        Assert.True(parts.Count > 1);
        Assert.Equal(Frames(new Recorder(Scenario.Parse(Link)).Record(from, 2500)), parts.SelectMany(static part => part));
    }

    private static List<string> Frames(string json) =>
        [.. JsonDocument.Parse(json).RootElement.EnumerateArray().Select(static frame => frame.GetRawText())];
}
