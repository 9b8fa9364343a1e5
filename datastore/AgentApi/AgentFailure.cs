// SPDX-License-Identifier: Apache-2.0

using System.Text.Json.Serialization;

namespace Raft.AgentApi;

/// <summary>The cause of a failure. The operator uses the names as condition reasons.</summary>
public enum AgentFailureReason
{
    InternalError,
    InvalidTask,

    /// <summary>The process received SIGTERM before the task was complete.</summary>
    Interrupted,
    StoreUnreachable,
    AccessDenied,
    BucketMissing,
    ClockSkew,
    StoreFull,
    ObjectLocked,
    KeyMissing,
    MemberUnavailable,

    /// <summary>A member rejected the agent's credentials or request, or belongs to another cluster.</summary>
    MemberRejected,
    BackupMissing,
    BackupDamaged,

    /// <summary>The target of a restore is before the oldest backup, after the end of the archive, or inside a gap.</summary>
    TargetUnreachable,
    VersionTooNew,

    /// <summary>The volume of the member or the scratch directory is too small.</summary>
    InsufficientSpace,

    /// <summary>A compaction has removed revisions that a rollback needs.</summary>
    SourceCompacted,

    /// <summary>A rollback does not fit into the cluster's store, or into the quota of a prefix.</summary>
    NoSpace,

    /// <summary>A rollback was requested for a cluster with another ID.</summary>
    WrongCluster,

    /// <summary>Several states fit the time of a rollback, because clocks were wrong.</summary>
    TargetAmbiguous,

    /// <summary>The source of a standby cannot be reached, rejects the agent, or does not serve.</summary>
    SourceUnusable,

    /// <summary>A promotion was rejected or abandoned.</summary>
    PromotionFailed,

    /// <summary>An object is in an archive tier of its bucket. It is intact, but must be retrieved first.</summary>
    ColdStorage,

    /// <summary>The source of a new mirror requires a login, and the user has not said whether the copy should.</summary>
    AuthenticationUndecided,
}

/// <param name="Message">States the cause and the remedy, and names the affected object.</param>
public sealed record AgentFailure(AgentFailureReason Reason, string Message)
{
    /// <summary>The last log index that a failed restore could have reached, or null if unknown.</summary>
    public long? ReachableIndex { get; init; }

    /// <summary>Whether stored content is missing or differs from the original.</summary>
    [JsonIgnore]
    public bool IsDamage => Reason is AgentFailureReason.BackupDamaged or AgentFailureReason.BackupMissing;

    [JsonIgnore]
    public int ExitCode => Reason switch
    {
        AgentFailureReason.InvalidTask => AgentExitCodes.InvalidTask,
        AgentFailureReason.InternalError => AgentExitCodes.InternalError,
        AgentFailureReason.VersionTooNew or AgentFailureReason.TargetUnreachable or AgentFailureReason.TargetAmbiguous =>
            AgentExitCodes.UnusableData,
        _ => IsDamage ? AgentExitCodes.UnusableData : AgentExitCodes.TemporaryFailure,
    };
}

/// <summary>Exit codes of the agent, as in <c>sysexits.h</c>.</summary>
public static class AgentExitCodes
{
    public const int InvalidTask = 64;

    /// <summary>The stored objects cannot satisfy the task, so a retry fails in the same way.</summary>
    public const int UnusableData = 65;

    public const int InternalError = 70;

    public const int TemporaryFailure = 75;
}
