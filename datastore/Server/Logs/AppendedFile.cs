// SPDX-License-Identifier: Apache-2.0

using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Raft.Server.Logs;

/// <summary>
/// Opens log files. .NET's own mode for appending only seeks to the end, so it can overwrite another writer's lines, and Linux refuses it
/// for a file that is append-only (<c>chattr +a</c>).
/// </summary>
internal static class AppendedFile
{
    /// <summary>O_WRONLY, O_CREAT, O_APPEND and O_CLOEXEC on Linux.</summary>
    private const int Flags = 0x1 | 0x40 | 0x400 | 0x80000;

    // The errno values EPERM, ENOENT, EACCES, ENOTDIR and EISDIR.
    private const int NotPermitted = 1, NotFound = 2, Denied = 13, NotDirectory = 20, IsDirectory = 21;

    /// <summary>Returns an unbuffered stream, and throws the same exceptions as <see cref="FileStream"/>.</summary>
    /// <param name="mode">The permissions of a new file.</param>
    public static FileStream Open(string path, UnixFileMode mode)
    {
        if (!OperatingSystem.IsLinux())
            return OpenPortably(path, mode);

        var descriptor = OpenFile(Encoding.UTF8.GetBytes(path + '\0'), Flags, (int)mode);
        if (descriptor >= 0)
            return new(new SafeFileHandle(descriptor, ownsHandle: true), FileAccess.Write, bufferSize: 0);

        var error = Marshal.GetLastPInvokeError();
        var message = $"Cannot open '{path}': {Marshal.GetPInvokeErrorMessage(error)}.";
        throw error switch
        {
            NotFound or NotDirectory => new DirectoryNotFoundException(message),
            NotPermitted or Denied or IsDirectory => new UnauthorizedAccessException(message),
            _ => new IOException(message, error),
        };
    }

    private static FileStream OpenPortably(string path, UnixFileMode mode)
    {
        var options = new FileStreamOptions
        {
            Mode = FileMode.Append,
            Access = FileAccess.Write,
            Share = FileShare.ReadWrite | FileShare.Delete,
            BufferSize = 0,
        };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = mode;
        return new(path, options);
    }

    [DllImport("libc", EntryPoint = "open", SetLastError = true)]
    private static extern int OpenFile(byte[] path, int flags, int mode);
}
