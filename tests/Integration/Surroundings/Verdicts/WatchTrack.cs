// SPDX-License-Identifier: Apache-2.0

namespace Raft.Surroundings.Tests.Verdicts;

/// <summary>A watch of the key <c>tick</c> from its creation on. A success has the revision and the version of an event.</summary>
internal sealed class WatchTrack(string client, Timeline timeline) : Track(client, "watch", timeline)
{
    public override bool HasRecovered =>
        Successes is [.., var last] && Timeline.Ticks.Any(tick => tick.Time > Timeline.End && tick.Revision <= last.Numbers[0]);

    protected override IEnumerable<Interval> ListWaits() =>
        from arrival in Successes
        join tick in Timeline.Ticks on arrival.Numbers[0] equals tick.Revision
        where tick.Time >= Timeline.Start
        select new Interval(tick.Time, arrival.Time);

    protected override string? FindFault()
    {
        var expected = 1L;
        foreach (var version in Successes.Select(static arrival => arrival.Numbers[1]))
        {
            if (version != expected)
                return $"received version {version} of the key instead of {expected}";
            expected++;
        }

        return null;
    }
}
