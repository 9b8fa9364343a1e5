// SPDX-License-Identifier: Apache-2.0

namespace Raft.Storage.Log;

/// <summary>
/// Thrown when the log is damaged in a way that a crash could not have caused. The files are left unmodified, so that the damage can be
/// analyzed.
/// </summary>
/// <param name="file">Path of the damaged file.</param>
/// <param name="offset">Position of the damage in the file, in bytes.</param>
/// <param name="finding">Description of the damage, in complete sentences.</param>
public sealed class CorruptLogException(string file, long offset, string finding) : IOException(
    $"The write-ahead log is corrupt at byte {offset} of '{file}': {finding} Acknowledged entries may be lost, so this member must not "
    + "continue with this log. Nothing was changed.")
{
    /// <summary>Path of the damaged file.</summary>
    public string File { get; } = file;

    /// <summary>Position of the damage in the file, in bytes.</summary>
    public long Offset { get; } = offset;
}

/// <summary>Thrown when the log belongs to another cluster or member.</summary>
/// <param name="message">A description of the mismatch.</param>
public sealed class ForeignLogException(string message) : IOException(message);

/// <summary>
/// Thrown when a write or sync fails. The log rejects all later writes until the process restarts, because the state of the disk is
/// unknown: after a failed sync, Linux discards the unwritten pages, so a second sync can succeed even though data is missing.
/// </summary>
/// <param name="cause">The underlying error.</param>
public sealed class LogFailedException(Exception cause) : IOException(
    $"The write-ahead log failed and accepts no more writes: {cause.Message}", cause);
