// SPDX-License-Identifier: Apache-2.0

namespace Raft.Protocol.V1;

public partial class StandbyState
{
    /// <summary>For this long after a report or a response, the agent or the source counts as running.</summary>
    public const long SilenceMs = 10_000;

    /// <summary>The agent's problem while it cannot rule out that the frozen etcd has accepted writes.</summary>
    public const string Unwatched = "the agent has not watched etcd from its freeze to its stop, so writes may have been missed";

    private const ulong PauseMark = 0xFFFF_FFFF_0000_0000;

    public bool IsStandby => Phase is not (Types.Phase.None or Types.Phase.Promoted);

    public bool IsPromoting => IsStandby && Phase != Types.Phase.Following;

    public bool IsFrozen => FrozenBy != 0;

    /// <summary>The number of the pause if the cluster is frozen for a restore in place, and otherwise null.</summary>
    public uint? Pause => FrozenBy >= PauseMark ? (uint)(FrozenBy - PauseMark) : null;

    /// <summary>Whether the cluster accepts writes, renewals and linearizable reads, and expires leases.</summary>
    public bool Serves => !IsStandby && !IsFrozen;

    /// <summary>Why the standby needs a user to follow again, or null.</summary>
    public string? Stall => !IsStandby ? null : Divergence.Length > 0 ? Divergence : Report is { IsStalled: true } ? Report.Problem : null;

    /// <summary>Whether an abandoned attempt may still freeze the source.</summary>
    public bool IsReleasePending => Phase == Types.Phase.Following && MaySourceBeFrozen;

    /// <summary>Whether members of the source may have been stopped, so that a timeout must not abandon the attempt.</summary>
    public bool HasStopBegun => IsStopping || Phase == Types.Phase.Confirmed;

    /// <summary>Whether the attempt can only complete after a new check of the running source.</summary>
    public bool IsUnwatched => IsPromoting && Report is { Problem: Unwatched };

    /// <summary>Returns the value of <see cref="FrozenBy"/> during a pause.</summary>
    public static ulong FreezeOf(uint pause) => PauseMark + pause;

    /// <summary>Whether the source works, so that a forced promotion would leave two writable clusters.</summary>
    public bool HasSourceAt(long unixMs) => IsStandby && unixMs - ContactUnixMs < SilenceMs;
}

public partial class StandbyStatus
{
    /// <summary>The standby has all writes that are older than this, in milliseconds.</summary>
    public long LagMs => Math.Max(0, NowUnixMs - State.CurrentUnixMs);

    public bool HasAgent => NowUnixMs - State.ReportUnixMs < StandbyState.SilenceMs;

    /// <summary>A value that changes with everything that a user acts on, but not with each report.</summary>
    public string Summary => string.Join(
        ' ', State.Phase, State.Attempt, State.FrozenBy, State.MaySourceBeFrozen, State.Stall is null, State.HasSourceAt(NowUnixMs),
        HasAgent, State.IsUnwatched, State.Report?.Problem.Length > 0, State.Report?.IsCompared, State.Report?.HasOldPasswords);
}
