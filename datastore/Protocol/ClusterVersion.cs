// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.V1;

namespace Raft.Protocol;

/// <summary>
/// The cluster version determines which commands, fields and snapshot formats the members may use. See <c>docs/reference/versions.md</c>.
/// </summary>
/// <remarks>
/// Code that exists only for earlier releases: <c>KeyValue/ReleasedLogs</c> (log entries), <c>KeyValue/Writing/Conversion</c> (format 4),
/// <c>Storage/MemberIdentity</c> and <c>Storage/DataDirectory</c> (files), and in the operator, <c>MemberProber</c>, <c>AuthSession</c>
/// (missing RPCs) and <c>FullRestartRule</c>. The planner cannot depend on this project, so <c>MemberReport</c> repeats two constants.
/// </remarks>
public static class ClusterVersion
{
    /// <summary>Release 0.0.1. Its peer protocol is incompatible with all later versions.</summary>
    public const uint Incompatible = 1;

    /// <summary>Release 0.1.0, and any cluster that has not raised its version.</summary>
    public const uint Initial = 2;

    /// <summary>The first version with store format 5.</summary>
    public const uint SeparateValues = 3;

    /// <summary>The first version in which forwarded commands name their origin, and heartbeats carry health reports.</summary>
    public const uint OriginsAndHealth = 4;

    /// <summary>The first version with quotas for prefixes.</summary>
    public const uint Quotas = 5;

    /// <summary>The first version in which large values are compressed.</summary>
    public const uint Compression = 6;

    /// <summary>The first version in which the store records when its revisions were written.</summary>
    public const uint RevisionTimes = 6;

    /// <summary>The first version in which a leader hands the ages of its leases to its successor.</summary>
    public const uint LeaseAges = 7;

    /// <summary>The first version in which a change of users or roles does not reject the commands of other users.</summary>
    public const uint PasswordStamps = 7;

    /// <summary>The first version in which a cluster can be a standby, or be frozen for the promotion of one.</summary>
    public const uint Standby = 8;

    /// <summary>The first version in which a standby records the progress of its comparison, and of the stop of its source.</summary>
    public const uint StandbyProgress = 9;

    /// <summary>The first version in which the segments of the log are not named like the logs that administrators delete.</summary>
    public const uint SegmentNames = 9;

    /// <summary>The first version in which the files of the store can contain range deletions.</summary>
    public const uint RangeDeletions = 9;

    /// <summary>The first version in which all members check renewals, and issue tokens that can be verified without a table.</summary>
    public const uint CheckedRenewals = 10;

    /// <summary>The first version in which a raise can expect a revision, a standby follows it, and a forced promotion jumps.</summary>
    public const uint RevisionJumps = 10;

    /// <summary>The highest version that this software supports.</summary>
    public const uint Latest = 10;

    /// <summary>Returns the lowest version whose members understand the operation and all fields of a command.</summary>
    public static uint RequiredBy(Command command) => command.OperationCase switch
    {
        Command.OperationOneofCase.RaiseClusterVersion => Math.Max(3, command.RaiseClusterVersion.Version),
        _ when command is { RaiseRevision.ExpectedRevision: not 0 } or { Standby: { Skip: not null } or { ForcedRevision: not 0 } } =>
            RevisionJumps,
        Command.OperationOneofCase.Standby =>
            command.Standby is { HasBeginStop: true } or { Phase.IsTimeout: true } or { Report.Report.Comparison: not null }
                ? StandbyProgress
                : Standby,
        _ when command is { Identity.HasPasswordStamp: true } or { GrantToken.HasPasswordStamp: true } => PasswordStamps,
        Command.OperationOneofCase.SetQuota => Quotas,
        _ when command.Origin is not null || command.PermitsPassword => OriginsAndHealth,
        _ => Initial,
    };
}
