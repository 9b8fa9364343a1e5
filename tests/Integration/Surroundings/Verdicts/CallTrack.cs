// SPDX-License-Identifier: Apache-2.0

namespace Raft.Surroundings.Tests.Verdicts;

/// <summary>A single call that begins now, and that its client repeats until it succeeds.</summary>
internal sealed class CallTrack(string client, string activity, Timeline timeline) : Track(client, activity, timeline)
{
    private readonly TimeSpan _begun = timeline.Now;

    public override bool HasRecovered => Successes.Count > 0;

    protected override IEnumerable<Interval> ListWaits() => [new(_begun, Successes[0].Time)];
}
