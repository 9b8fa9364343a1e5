// SPDX-License-Identifier: Apache-2.0

using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Raft.Server.Logs.Audit;

/// <summary>
/// Appends lines to a file that other members may write too. It never overwrites or removes anything, and starts no line within a torn one,
/// which a power loss or a full disk can leave. Not thread-safe.
/// </summary>
internal sealed class AuditAppender(string path)
{
    private const int Interrupted = 4; // EINTR

    /// <summary>The time in which another process completes a write of which only a part is visible.</summary>
    private static readonly TimeSpan WriteTime = TimeSpan.FromMilliseconds(50);

    /// <summary>The part of a line that a full disk has taken, and the length of the file afterwards.</summary>
    private (int Bytes, long FileBytes) _torn;

    /// <param name="lines">After a failure, the lines that must be written again.</param>
    /// <exception cref="IOException">The disk is full or has failed.</exception>
    public void Append(FileStream file, ref ReadOnlySpan<byte> lines)
    {
        var written = _torn.Bytes > 0 && file.Length == _torn.FileBytes ? _torn.Bytes : 0;
        if (written == 0 && EndsWithinLine(file))
            _ = Write(file, "\n"u8);

        try
        {
            while (written < lines.Length)
                written += Write(file, lines[written..]);
            _torn = default;
        }
        catch (IOException)
        {
            var complete = lines[..written].LastIndexOf((byte)'\n') + 1;
            lines = lines[complete..];
            _torn = (written - complete, file.Length);
            throw;
        }
    }

    private bool EndsWithinLine(FileStream file)
    {
        var length = file.Length;
        if (length == 0 || ReadByte(length - 1) is null or (byte)'\n')
            return false;

        Thread.Sleep(WriteTime);
        return file.Length == length;
    }

    /// <summary>Returns null if the file has just been rotated, or if this user may only write it.</summary>
    private byte? ReadByte(long position)
    {
        try
        {
            using var file = File.OpenHandle(path, share: FileShare.ReadWrite | FileShare.Delete);
            Span<byte> value = [0];
            return RandomAccess.Read(file, value, position) == 1 ? value[0] : null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>Returns the number of bytes written. .NET does not report a partial write.</summary>
    private int Write(FileStream file, ReadOnlySpan<byte> bytes)
    {
        if (!OperatingSystem.IsLinux())
        {
            file.Write(bytes);
            return bytes.Length;
        }

        var written = (int)WriteAtEnd(file.SafeFileHandle, ref MemoryMarshal.GetReference(bytes), bytes.Length);
        return written >= 0 ? written
            : Marshal.GetLastPInvokeError() == Interrupted ? 0
            : throw new IOException($"{Marshal.GetLastPInvokeErrorMessage()}: '{path}'");
    }

    [DllImport("libc", EntryPoint = "write", SetLastError = true)]
    private static extern nint WriteAtEnd(SafeFileHandle file, ref byte bytes, nint count);
}
