// SPDX-License-Identifier: Apache-2.0

namespace Raft.Surroundings.Tests.Verdicts;

/// <summary>The renewals of a lease, which the client replaces if it expires. A success has the ID of the lease.</summary>
internal sealed class LeaseTrack(string client, Timeline timeline, TimeSpan timeToLive, TimeSpan interval)
    : Track(client, "lease", timeline)
{
    /// <summary>A response that an outage has held back can be about a lease that has since expired.</summary>
    public override bool HasRecovered =>
        Successes.Any(renewal => renewal.Time > Timeline.End && Timeline.LiveLeases.Contains(renewal.Numbers[0]));

    protected override IEnumerable<Interval> ListWaits() => ListWaitsAfter(interval);

    protected override string? FindFault()
    {
        var wasReplaced = Successes.DistinctBy(static renewal => renewal.Numbers[0]).Count() > 1;
        var wasAlwaysRenewed = ListWaitsAfter(TimeSpan.Zero).All(gap => gap.Length < timeToLive / 2);
        return wasReplaced && wasAlwaysRenewed ? "the lease has expired, although it was renewed in time" : null;
    }
}
