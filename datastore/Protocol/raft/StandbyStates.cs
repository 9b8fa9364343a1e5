// SPDX-License-Identifier: Apache-2.0

namespace Raft.Protocol.V1;

public partial class StandbyState
{
    /// <summary>A forced promotion adds this to the revision. It exceeds the number of writes that the cluster can lack.</summary>
    public const long ForcedRevisionBump = 1_000_000_000;

    /// <summary>For this long after a report or a response, the agent or the source counts as running.</summary>
    public const long SilenceMs = 10_000;

    public bool IsStandby => Phase is not (Types.Phase.None or Types.Phase.Promoted);

    public bool IsPromoting => IsStandby && Phase != Types.Phase.Following;

    public bool IsFrozen => FrozenBy != 0;

    /// <summary>Whether the cluster accepts writes, renewals and linearizable reads, and expires leases.</summary>
    public bool Serves => !IsStandby && !IsFrozen;

    /// <summary>Why the standby needs a user to follow again, or null.</summary>
    public string? Stall => !IsStandby ? null : Divergence.Length > 0 ? Divergence : Report is { IsStalled: true } ? Report.Problem : null;

    /// <summary>Whether the standby follows a running source, so that a forced promotion would leave two writable clusters.</summary>
    public bool HasSourceAt(long unixMs) => IsStandby && Stall is null && unixMs - ContactUnixMs < SilenceMs;
}

public partial class StandbyStatus
{
    /// <summary>The standby has all writes that are older than this, in milliseconds.</summary>
    public long LagMs => Math.Max(0, NowUnixMs - State.CurrentUnixMs);

    public bool HasAgent => NowUnixMs - State.ReportUnixMs < StandbyState.SilenceMs;

    /// <summary>A value that changes with everything that a user acts on, but not with each report.</summary>
    public string Summary => string.Join(
        ' ', State.Phase, State.Attempt, State.FrozenBy, State.MaySourceBeFrozen, State.Stall is null, State.HasSourceAt(NowUnixMs),
        HasAgent, State.Report?.Problem.Length > 0, State.Report?.IsCompared, State.Report?.HasOldPasswords);
}
