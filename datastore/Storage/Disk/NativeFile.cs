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

    [LibraryImport("libc", EntryPoint = "umask")]
    private static partial uint UMask(uint mask);
}
