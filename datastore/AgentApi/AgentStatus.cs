// SPDX-License-Identifier: Apache-2.0

namespace Raft.AgentApi;

/// <summary>The progress of a running task. The agent serves it with status code 200, even while the task is failing.</summary>
public sealed record AgentStatus : AgentMessage
{
    /// <summary>The failure that caused the current retry, or null while the agent is making progress.</summary>
    public AgentFailure? Failure { get; init; }

    public ArchiveProgress? Archive { get; init; }

    public RestoreProgress? Restore { get; init; }

    public MirrorProgress? Mirror { get; init; }

    public RollbackReport? Rollback { get; init; }

    /// <summary>Set by <see cref="SaveTask"/>.</summary>
    public bool? AwaitsPause { get; init; }

    /// <summary>Set by <see cref="OldSourceTask"/>.</summary>
    public bool? IsOldSourceWritable { get; init; }

    /// <summary>Set by <see cref="OldSourceTask"/> if the former source is running, but the agent cannot read it.</summary>
    public string? OldSourceRefusal { get; init; }
}

public enum ArchiverState
{
    Starting,
    Archiving,

    /// <summary>The log is being archived, but cannot be restored until a full backup exists.</summary>
    AwaitingBackup,

    /// <summary>Entries are missing from the archive. Later entries are being archived, but they need a new full backup.</summary>
    Gap,
}

public sealed record ArchiveProgress(ArchiverState State)
{
    /// <summary>Time at which the state was entered. It changes if a full backup did not close a gap and another one is needed.</summary>
    public DateTimeOffset Since { get; init; }

    /// <summary>Index of the last entry in the store.</summary>
    public long Index { get; init; }

    /// <summary>Time since the archive was last known to contain all committed entries. It stays low for an idle cluster.</summary>
    public double LagSeconds { get; init; }

    /// <summary>Start of the most recent continuously recoverable period.</summary>
    public DateTimeOffset? RecoverableFrom { get; init; }

    /// <summary>The latest time that a restore accepts as its target.</summary>
    public DateTimeOffset? RecoverableTo { get; init; }

    /// <summary>Log index of the newest full backup. The archiver looks for new backups once per minute.</summary>
    public long BackupIndex { get; init; }

    /// <summary>Stored size of the log after <see cref="BackupIndex"/>.</summary>
    public long BytesSinceBackup { get; init; }

    /// <summary>The folder of another history that has been written under this name since the newest backup.</summary>
    public string? Rival { get; init; }
}

/// <param name="Bytes">Bytes of the snapshot that have been sent to the member.</param>
/// <param name="Entries">Log entries that have been sent to the member.</param>
public sealed record RestoreProgress(long Bytes, long TotalBytes, long Entries);
