// SPDX-License-Identifier: Apache-2.0

namespace Raft.Backup;

/// <summary>The reason why a snapshot cannot be restored.</summary>
public enum SnapshotProblem
{
    /// <summary>The snapshot or the log is malformed or incomplete, or a hash differs.</summary>
    Damaged,

    /// <summary>The snapshot or the log was written by a newer version of this software.</summary>
    VersionTooNew,

    /// <summary>The volume cannot hold the restored data.</summary>
    InsufficientSpace,

    /// <summary>The target is before the snapshot or after the last log entry.</summary>
    TargetUnreachable,
}

/// <summary>Thrown when a snapshot, or the log that follows it, cannot be restored.</summary>
public sealed class SnapshotException(SnapshotProblem problem, string message, Exception? cause = null) : Exception(message, cause)
{
    /// <summary>Reports damaged data.</summary>
    public SnapshotException(string message, Exception? cause = null)
        : this(SnapshotProblem.Damaged, message, cause)
    {
    }

    public SnapshotProblem Problem => problem;
}
