// SPDX-License-Identifier: Apache-2.0

namespace Raft.Surroundings.Tests.Verdicts;

/// <summary>One call after the other, with a pause in between.</summary>
internal sealed class RepeatedCallTrack(string client, string activity, Timeline timeline, TimeSpan pause)
    : Track(client, activity, timeline)
{
    protected override IEnumerable<Interval> ListWaits() => ListWaitsAfter(pause);
}
