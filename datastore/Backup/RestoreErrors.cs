// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Consensus;
using Raft.Storage;
using Raft.Storage.Ordered;

namespace Raft.Backup;

/// <summary>Determines what an error means for a restore. A failing local disk must not be reported as a damaged backup.</summary>
public static class RestoreErrors
{
    // The errno values ENOSPC and EDQUOT.
    private const int NoSpace = 28;
    private const int QuotaExceeded = 122;

    /// <summary>Classifies an error of the file system or of RocksDB. Returns null for all other errors.</summary>
    public static SnapshotException? FromStorage(Exception error)
    {
        // RocksDB has no error codes. Use its own message, because the store's message advises replacing a member.
        var message = error.GetBaseException().Message;
        bool Reports(params string[] phrases) =>
            error is StoreException && phrases.Any(phrase => message.Contains(phrase, StringComparison.OrdinalIgnoreCase));

        if (error is IOException { HResult: NoSpace or QuotaExceeded } || Reports("No space left", "quota exceeded"))
            return new(SnapshotProblem.InsufficientSpace, $"The volume is too small for the restored data: {message}", error);
        if (Reports("newer version"))
            return VersionTooNew("The snapshot");
        return error is StoreException && (DataDamage.IsReportedBy(error) || Reports("does not exist", "No such file"))
            ? new($"The snapshot is damaged: {message}", error)
            : null;
    }

    /// <summary>Classifies an error that occurred while the restored data was decoded or changed.</summary>
    internal static SnapshotException? FromStateMachine(Exception error) =>
        error is Protocol.NewerDataException ? VersionTooNew("The backup")
        : error is InvalidDataException or InvalidProtocolBufferException or InvariantViolationException or FormatException
            or ArgumentOutOfRangeException or IndexOutOfRangeException or OverflowException
            ? new($"The backup contains invalid data: {error.Message}", error)
            : FromStorage(error);

    internal static SnapshotException VersionTooNew(string subject) => new(
        SnapshotProblem.VersionTooNew,
        $"{subject} was written by a newer version of this software. Restore it with the version that wrote it, or a later one.");
}
