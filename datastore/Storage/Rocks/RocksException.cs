// SPDX-License-Identifier: Apache-2.0

using System.Runtime.InteropServices;

namespace Raft.Storage.Rocks;

/// <summary>An error returned by RocksDB.</summary>
internal sealed class RocksException(string message) : IOException(message)
{
    /// <summary>Whether the database is open elsewhere, in this or another process. RocksDB has no error code for this condition.</summary>
    public bool IsInUse =>
        Message.Contains("While lock file", StringComparison.Ordinal) || Message.Contains("lock hold by", StringComparison.Ordinal);

    /// <summary>Whether a file has a format that only a newer RocksDB can read. RocksDB reports such a file as corrupt.</summary>
    public bool IsNewerFormat =>
        Message.Contains("newer version", StringComparison.Ordinal)
        || Message.Contains("unsupported format_version", StringComparison.Ordinal);

    /// <summary>Whether files are damaged or missing. RocksDB may miss a table file only when it first reads it.</summary>
    public bool IsCorruption => (Message.StartsWith("Corruption", StringComparison.Ordinal) && !IsNewerFormat)
        || (Message.Contains("While open a file for random read", StringComparison.Ordinal)
            && Message.Contains(".sst: No such file", StringComparison.Ordinal));

    /// <summary>Whether the file system has refused an operation for any reason other than ENOSPC.</summary>
    public bool IsRefusal =>
        Message.StartsWith("IO error", StringComparison.Ordinal) && !Message.Contains("No space left", StringComparison.Ordinal);

    /// <summary>Whether the cause is EDQUOT, whose text differs between C libraries.</summary>
    public bool IsQuotaExceeded => IsRefusal && Message.Contains("quota exceeded", StringComparison.OrdinalIgnoreCase);

    /// <summary>Whether a flush that should not wait was refused, because RocksDB stalls all writes.</summary>
    public bool IsStall => Message.Contains("Writes have been stopped", StringComparison.Ordinal);

    /// <summary>Throws an exception if a call has returned an error, and frees the error message.</summary>
    public static void ThrowIf(nint error)
    {
        if (From(error) is { } failure)
        {
            throw failure;
        }
    }

    /// <summary>Converts and frees an error message. Returns null if there is none.</summary>
    public static RocksException? From(nint error)
    {
        if (error == 0)
        {
            return null;
        }

        var message = Marshal.PtrToStringUTF8(error) ?? "unknown RocksDB error";
        NativeRocks.Free(error);
        return new(message);
    }
}
