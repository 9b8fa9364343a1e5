// SPDX-License-Identifier: Apache-2.0

using Raft.Surroundings.Tests.Verdicts;

namespace Raft.Surroundings.Tests;

/// <summary>The condition lasts from second 10 to second 20, and the tolerance is three seconds.</summary>
public sealed class VerdictTests
{
    private readonly Timeline _timeline = new() { Start = At(10), End = At(20), Release = new(At(20), At(21)) };

    [Theory]
    [InlineData(12, 22, "unaffected")]
    [InlineData(19, 22, "late, 8.0 s")]
    public void A_watch_is_late_if_any_event_is(double second, double third, string expected) =>
        Assert.Equal(expected, Judge(Watch((1, 1), (second, 2), (third, 3))));

    [Fact]
    public void A_watch_that_gets_only_events_from_before_the_end_is_stuck() => Assert.Equal("stuck", Judge(Watch((1, 1), (25, 2))));

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void A_repeated_or_skipped_event_is_wrong(int version) => Assert.Equal("wrong", Judge(Watch((1, 1), (12, version))));

    [Theory]
    [InlineData(22, "unaffected")]
    [InlineData(25, "late, 5.0 s")]
    public void A_blackout_does_not_count_as_waiting(double arrival, string expected)
    {
        _timeline.Blackouts.Add(new(At(10), At(20)));

        Assert.Equal(expected, Judge(Watch((1, 1), (arrival, 2), (arrival, 3))));
    }

    [Theory]
    [InlineData(5, "unaffected")]
    [InlineData(15, "error, 1.0 s")]
    public void Only_errors_since_the_start_count(double time, string expected)
    {
        var watch = Watch((1, 1), (12, 2), (22, 3));
        watch.AddError(At(time), "refused");

        Assert.Equal(expected, Judge(watch));
    }

    [Theory]
    [InlineData(false, 21, "late, 11.0 s")]
    [InlineData(true, 21, "wrong")]
    [InlineData(false, 19, "wrong")]
    public void A_call_that_must_not_fail_is_wrong_if_it_fails_or_hangs(bool fails, double lastSuccess, string expected)
    {
        var track = new RepeatedCallTrack("go", "read", _timeline, pause: At(1)) { WorstAllowed = ClientVerdict.Late };
        track.AddSuccess(At(9));
        track.AddSuccess(At(lastSuccess));
        if (fails)
            track.AddError(At(15), "server stopped");

        Assert.Equal(expected, Judge(track));
    }

    [Theory]
    [InlineData(12, "unaffected")]
    [InlineData(15, "wrong")]
    public void A_stop_must_end_within_the_tolerance(double exit, string expected)
    {
        var track = new StopTrack(_timeline) { WorstAllowed = ClientVerdict.Unaffected };
        track.Stops.Add(new(At(11), At(exit)));

        Assert.Equal(expected, Judge(track));
    }

    [Theory]
    [InlineData(19, "wrong")]
    [InlineData(20.5, "unaffected")]
    [InlineData(30, "late, 9.0 s")]
    public void A_lock_is_due_when_it_is_released(double time, string expected)
    {
        var track = new LockTrack("go", _timeline);
        track.AddSuccess(At(time));

        Assert.Equal(expected, Judge(track));
    }

    [Theory]
    [InlineData(1, "unaffected")]
    [InlineData(0, "wrong")]
    [InlineData(2, "wrong")]
    public void An_acknowledged_put_must_be_stored_once(int version, string expected)
    {
        var track = new WriteTrack("go", _timeline, pause: At(1));
        track.AddSuccess(At(21), 7);
        _timeline.StoredVersions = new Dictionary<string, long> { [version == 0 ? "writes/json/7" : "writes/go/7"] = version };

        Assert.Equal(expected, Judge(track));
    }

    [Theory]
    [InlineData(19, 1, 1, "unaffected")]
    [InlineData(19, 1, 9, "stuck")]
    [InlineData(19, 2, 2, "wrong")]
    [InlineData(1, 2, 2, "late, 19.0 s")]
    public void A_lease_must_be_alive_and_may_expire_only_after_a_long_gap(double renewed, int lastId, int liveId, string expected)
    {
        var track = new LeaseTrack("go", _timeline, timeToLive: At(24), interval: At(1));
        track.AddSuccess(At(renewed), 1);
        track.AddSuccess(At(21), lastId);
        _timeline.LiveLeases = new HashSet<long> { liveId };

        Assert.Equal(expected, Judge(track));
    }

    [Fact]
    public void An_intruder_must_be_refused_and_get_no_data()
    {
        var track = new IntruderTrack("no-credentials", _timeline);
        Assert.Equal("stuck", Judge(track));
        track.WasRefused = true;
        Assert.Equal("unaffected", Judge(track));

        track.AddSuccess(At(1), 5);

        Assert.Equal("wrong", Judge(track));
    }

    private static TimeSpan At(double seconds) => TimeSpan.FromSeconds(seconds);

    private static string Judge(Track track) => $"{track.Judge(tolerance: At(3))}";

    /// <summary>The key changes at seconds 1, 11 and 21.</summary>
    private WatchTrack Watch(params (double Time, long Version)[] arrivals)
    {
        foreach (var version in (int[])[1, 2, 3])
            _timeline.Ticks.Enqueue((100 + version, At((10 * version) - 9)));
        var track = new WatchTrack("go", _timeline);
        foreach (var (time, version) in arrivals)
            track.AddSuccess(At(time), 100 + version, version);
        return track;
    }
}
