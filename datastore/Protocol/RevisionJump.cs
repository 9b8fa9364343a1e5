// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.V1;

namespace Raft.Protocol;

/// <summary>
/// The rule that keeps a recovery from using a revision twice. The lost history is unknown, but time has passed since it was written, so
/// the revision jumps to the clock. <c>docs/guarantees.md</c> states the assumptions.
/// </summary>
public static class RevisionJump
{
    /// <summary>More revisions than a cluster is expected to lose. The clock needs almost three hours for them.</summary>
    public const long Margin = 1_000_000_000;

    /// <summary>The largest bump that the commands accept. It can bridge any jump.</summary>
    public const long BumpMax = 100_000_000_000_000;

    /// <summary>A clock beyond this, in the year 2048, counts as wrong. Revisions must stay below 10^14, as Lua prints 14 digits.</summary>
    private const long ClockMax = 90_000_000_000_000;

    private static readonly DateTimeOffset Epoch = new(2020, 1, 1, 0, 0, 0, TimeSpan.Zero);

    /// <summary>No cluster keeps up a higher rate of writes than one per unit.</summary>
    private static readonly TimeSpan Unit = TimeSpan.FromMicroseconds(10);

    /// <summary>Returns the revision at which a recovered cluster continues.</summary>
    /// <param name="known">The highest revision that is known to have existed.</param>
    /// <param name="writtenUnixMs">The time of the last write in the data, or 0 if that is unknown.</param>
    public static long After(long known, long writtenUnixMs, DateTimeOffset now)
    {
        var clock = RevisionAt(now);
        if (clock > known)
            return clock;

        // The amount must grow with the time, or two restores of this data would use the same revisions.
        var isTimeKnown = clock > 0 && writtenUnixMs >= Epoch.ToUnixTimeMilliseconds() && writtenUnixMs < now.ToUnixTimeMilliseconds();
        var elapsed = isTimeKnown
            ? clock - RevisionAt(DateTimeOffset.FromUnixTimeMilliseconds(writtenUnixMs))
            : now.UtcTicks / Unit.Ticks % Margin;
        return known + Margin + elapsed;
    }

    /// <summary>Returns the amount that takes a state to <see cref="After"/>.</summary>
    public static long BumpOf(StatePosition state, DateTimeOffset now) => After(state.Revision, state.ClockUnixMs, now) - state.Revision;

    /// <summary>Returns the term in which a recovered cluster begins. No cluster has an election every ten milliseconds.</summary>
    public static ulong TermAt(DateTimeOffset now) => (ulong)RevisionAt(now) / 1000;

    /// <summary>Returns a warning if a bump ends below revisions that clients may have seen, and otherwise null.</summary>
    /// <param name="stored">The highest revision in a backup store. Without it, any revision up to the clock may have existed.</param>
    public static string? DescribeShortfall(long revision, long? stored, DateTimeOffset now)
    {
        if (revision >= (stored ?? RevisionAt(now)))
            return null;

        var comparison = stored is null ? "below the clock" : $"below revision {stored} in the store";
        return $"The bump ends at revision {revision}, {comparison}. That is too small after a jump, such as that of an earlier restore or "
            + "recovery: clients that have seen higher revisions would miss changes. Restore without a bump, or restart all clients.";
    }

    /// <summary>Converts a time to a revision. Returns 0 if the clock is obviously wrong.</summary>
    public static long RevisionAt(DateTimeOffset time) =>
        (time - Epoch).Ticks / Unit.Ticks is > 0 and <= ClockMax and var clock ? clock : 0;

    /// <summary>Returns a sentence that warns of a revision which breaks the rule's assumption. It may be empty.</summary>
    public static string DescribeLead(long revision, DateTimeOffset now)
    {
        if (revision <= RevisionAt(now))
            return "";
        var period = TimeOf(revision + Margin) is { } end ? $"until {end:u}" : "for good";
        return $" That is ahead of the clock, so {period}, a restore needs an explicit --bump-revision that takes it above all revisions "
            + "that clients have seen.";
    }

    /// <summary>Returns the time at which the clock reaches a revision, or null if it never does.</summary>
    public static DateTimeOffset? TimeOf(long revision) => revision <= ClockMax ? Epoch.AddTicks(revision * Unit.Ticks) : null;
}
