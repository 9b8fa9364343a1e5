// SPDX-License-Identifier: Apache-2.0

namespace Raft.Surroundings.Tests.Verdicts;

/// <summary>The graceful stops of members, each from the signal until the exit.</summary>
internal sealed class StopTrack(Timeline timeline) : Track("member", "stop", timeline)
{
    public List<Interval> Stops { get; } = [];

    public override bool HasRecovered => true;

    protected override IEnumerable<Interval> ListWaits() => Stops;
}
