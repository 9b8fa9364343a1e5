// SPDX-License-Identifier: Apache-2.0

using System.IO.Pipes;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Raft.Storage.Disk;

/// <summary>Linux file system calls that .NET does not expose.</summary>
internal sealed partial class LinuxFileCalls : IFileCalls
{
    private const int NoSpace = 28;
    private const int NotSupported = 95;
    private const int WouldBlock = 11;
    private const int Interrupted = 4;
    private const int NotImplemented = 38;

    // O_RDONLY | O_DIRECTORY | O_CLOEXEC. The value of O_DIRECTORY depends on the architecture.
    private const int ReadOnlyDirectory = 0x10000 | 0x80000;
    private const int ReadOnlyDirectoryArm64 = 0x4000 | 0x80000;
    private const int ReadWriteCreate = 0x2 | 0x40 | 0x80000; // O_RDWR | O_CREAT | O_CLOEXEC
    private const uint OwnerOnly = 0b110_000_000;
    private const int LockExclusive = 2;
    private const int LockNonBlocking = 4;
    private const uint WaitBeforeAndWrite = 1 | 2; // flags of sync_file_range

    /// <summary>Whether sync_file_range can wait for earlier writes without waiting for its own. gVisor cannot.</summary>
    public static bool CanWaitForEarlierWrites()
    {
        // Any open file will do. Linux rejects this one, but with another error.
        using var pipe = new AnonymousPipeServerStream();
        return SyncFileRange(pipe.SafePipeHandle, 0, 0, WaitBeforeAndWrite) == 0 || Marshal.GetLastPInvokeError() != NotImplemented;
    }

    /// <summary>
    /// Makes the contents of a file durable (fdatasync). <see cref="FileStream.Flush(bool)"/> also syncs the modification time, which
    /// doubles the latency of a write to preallocated space.
    /// </summary>
    public void SyncData(SafeFileHandle file, string path)
    {
        while (FDataSync(file) != 0)
        {
            ThrowUnlessInterrupted("fdatasync", path);
        }
    }

    public void SyncDirectory(string path)
    {
        var flags = RuntimeInformation.ProcessArchitecture == Architecture.Arm64 ? ReadOnlyDirectoryArm64 : ReadOnlyDirectory;
        using var directory = OpenFile(path, flags, 0);
        if (directory.IsInvalid)
        {
            throw Error("open", path, Marshal.GetLastPInvokeError());
        }

        while (FSync(directory) != 0)
        {
            ThrowUnlessInterrupted("fsync", path);
        }
    }

    /// <summary>
    /// Reserves disk space, so that later writes cannot fail because the disk is full. On file systems that do not support fallocate, only
    /// sets the file length.
    /// </summary>
    public void Reserve(SafeFileHandle file, long lengthBytes, string path)
    {
        int error;
        do
        {
            error = FAllocate(file, 0, 0, lengthBytes) == 0 ? 0 : Marshal.GetLastPInvokeError();
        }
        while (error == Interrupted);

        if (error == NotSupported)
        {
            RandomAccess.SetLength(file, lengthBytes);
        }
        else if (error != 0)
        {
            throw Error("fallocate", path, error);
        }
    }

    public SafeFileHandle? TryOpenLocked(string path)
    {
        var file = OpenFile(path, ReadWriteCreate, OwnerOnly);
        if (file.IsInvalid)
        {
            throw Error("open", path, Marshal.GetLastPInvokeError());
        }

        while (FLock(file, LockExclusive | LockNonBlocking) != 0)
        {
            var error = Marshal.GetLastPInvokeError();
            if (error == Interrupted)
            {
                continue;
            }

            file.Dispose();
            return error == WouldBlock ? null : throw Error("flock", path, error);
        }

        return file;
    }

    private static void ThrowUnlessInterrupted(string call, string path)
    {
        var error = Marshal.GetLastPInvokeError();
        if (error != Interrupted)
        {
            throw Error(call, path, error);
        }
    }

    private static IOException Error(string call, string path, int error) =>
        new(
            $"{call} of '{path}' failed: {Marshal.GetPInvokeErrorMessage(error)}{(error == NoSpace ? "; free up disk space" : "")}.",
            error);

    [LibraryImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    private static partial int FDataSync(SafeFileHandle file);

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static partial int FSync(SafeFileHandle file);

    [LibraryImport("libc", EntryPoint = "sync_file_range", SetLastError = true)]
    private static partial int SyncFileRange(SafeHandle file, long offset, long length, uint flags);

    [LibraryImport("libc", EntryPoint = "fallocate", SetLastError = true)]
    private static partial int FAllocate(SafeFileHandle file, int mode, long offset, long length);

    [LibraryImport("libc", EntryPoint = "flock", SetLastError = true)]
    private static partial int FLock(SafeFileHandle file, int operation);


    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial SafeFileHandle OpenFile(string path, int flags, uint mode);
}
