// SPDX-License-Identifier: Apache-2.0

namespace Raft.Surroundings.Tests.Verdicts;

/// <summary>The wait for a lock that the trial holds until the condition has ended.</summary>
internal sealed class LockTrack(string client, Timeline timeline) : Track(client, "lock", timeline)
{
    public override bool HasBegun => true;

    protected override IEnumerable<Interval> ListWaits() => [new(Timeline.Release.To, Successes[0].Time)];

    protected override string? FindFault() =>
        Successes is [var first, ..] && first.Time < Timeline.Release.From ? "got the lock while another client held it" : null;
}
