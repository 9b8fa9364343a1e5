// SPDX-License-Identifier: Apache-2.0

namespace Raft.Surroundings.Tests.Verdicts;

/// <summary>The reads of a client that must never get data. A success has the revision that it has read.</summary>
internal sealed class IntruderTrack(string client, Timeline timeline) : Track(client, "read", timeline)
{
    /// <summary>A client that never reaches a member would get no data either, and prove nothing.</summary>
    public bool WasRefused { get; set; }

    public override bool HasBegun => WasRefused;

    public override bool HasRecovered => WasRefused;

    protected override IEnumerable<Interval> ListWaits() => [];

    protected override string? FindFault() => Successes is [var first, ..] ? $"has read revision {first.Numbers[0]} of a key" : null;
}
