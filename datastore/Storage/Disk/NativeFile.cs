// SPDX-License-Identifier: Apache-2.0

using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Raft.Storage.Disk;

/// <summary>The file operations that differ between operating systems.</summary>
internal interface IFileCalls
{
    /// <summary>Makes the contents of a file durable.</summary>
    void SyncData(SafeFileHandle file, string path);

    /// <summary>Makes the entries of a directory durable.</summary>
    void SyncDirectory(string path);

    /// <summary>Extends a file, and reserves its disk space if possible.</summary>
    void Reserve(SafeFileHandle file, long lengthBytes, string path);

    /// <summary>Opens or creates a file and locks it until the handle is closed. Returns null if another process holds the lock.</summary>
    SafeFileHandle? TryOpenLocked(string path);
}

internal static partial class NativeFile
{
    private const uint GroupAndOthers = 0b000_111_111;

    public static IFileCalls Calls { get; set; } = OperatingSystem.IsLinux() ? new LinuxFileCalls() : new PortableFileCalls();

    /// <summary>Sets the umask so that new files and directories are accessible only to their owner.</summary>
    public static void RestrictNewFiles()
    {
        if (!OperatingSystem.IsWindows())
            _ = UMask(GroupAndOthers);
    }

    /// <summary>Returns the size and the available space of a file system, in bytes.</summary>
    /// <remarks>On Linux, <see cref="DriveInfo"/> multiplies by f_bsize, which is 256 blocks on virtiofs.</remarks>
    public static (UInt128 Total, UInt128 Free) MeasureFileSystem(string path)
    {
        if (!OperatingSystem.IsLinux() || !Environment.Is64BitProcess)
        {
            var drive = new DriveInfo(path);
            return ((ulong)drive.TotalSize, (ulong)drive.AvailableFreeSpace);
        }

        // The fields start with f_bsize, f_frsize, f_blocks, f_bfree and f_bavail.
        Span<ulong> fields = stackalloc ulong[32];
        return StatVfs(path, fields) == 0
            ? ((UInt128)fields[1] * fields[2], (UInt128)fields[1] * fields[4])
            : throw new IOException($"statvfs of '{path}' failed: {Marshal.GetLastPInvokeErrorMessage()}.");
    }

    /// <summary>Creates a hard link. Returns false after any error, because file systems without links report various ones.</summary>
    public static bool TryLink(string existing, string path) => !OperatingSystem.IsWindows() && Link(existing, path) == 0;

    /// <summary>Returns the number of names that a file has, or null if the system does not report it.</summary>
    public static uint? CountLinks(string path)
    {
        const int WorkingDirectory = -100; // AT_FDCWD
        const uint Links = 4; // STATX_NLINK

        // The fields start with stx_mask, stx_blksize, the two halves of stx_attributes, and stx_nlink, on all architectures.
        Span<uint> fields = stackalloc uint[64];
        return OperatingSystem.IsLinux() && StatX(WorkingDirectory, path, 0, Links, fields) == 0 && (fields[0] & Links) != 0
            ? fields[4]
            : null;
    }

    /// <summary>Makes the next reads of a file reach the device, as far as the system allows.</summary>
    public static void DropCache(SafeFileHandle file)
    {
        const int DontNeed = 4;
        if (OperatingSystem.IsLinux())
            _ = Advise(file, 0, 0, DontNeed);
    }

    [LibraryImport("libc", EntryPoint = "statvfs", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int StatVfs(string path, Span<ulong> fields);

    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int StatX(int directory, string path, int flags, uint wanted, Span<uint> fields);

    [LibraryImport("libc", EntryPoint = "link", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Link(string existing, string path);

    [LibraryImport("libc", EntryPoint = "posix_fadvise")]
    private static partial int Advise(SafeFileHandle file, long offset, long length, int advice);

    [LibraryImport("libc", EntryPoint = "umask")]
    private static partial uint UMask(uint mask);
}
