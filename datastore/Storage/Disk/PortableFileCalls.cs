// SPDX-License-Identifier: Apache-2.0

using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Raft.Storage.Disk;

/// <summary>Uses .NET's file API, and calls that every Unix has.</summary>
internal sealed partial class PortableFileCalls : IFileCalls
{
    private const int Interrupted = 4;

    /// <summary>F_FULLFSYNC. On macOS, fsync leaves the data in the cache of the drive.</summary>
    private const int FullSync = 51;

    /// <summary>ERROR_SHARING_VIOLATION, or EWOULDBLOCK.</summary>
    internal static int Locked => OperatingSystem.IsWindows() ? unchecked((int)0x80070020) : OperatingSystem.IsLinux() ? 11 : 35;

    /// <summary>On Unix, <see cref="RandomAccess.FlushToDisk"/> does not report a failed sync.</summary>
    public void SyncData(SafeFileHandle file, string path)
    {
        if (OperatingSystem.IsWindows())
        {
            RandomAccess.FlushToDisk(file);
            return;
        }

        while (Sync(file) != 0)
        {
            if (Marshal.GetLastPInvokeError() is var error and not Interrupted)
                throw new IOException($"fsync of '{path}' failed: {Marshal.GetPInvokeErrorMessage(error)}.", error);
        }
    }

    /// <summary>.NET cannot open a directory. O_RDONLY is 0 on every Unix, and Windows has no equivalent call.</summary>
    public void SyncDirectory(string path)
    {
        if (OperatingSystem.IsWindows())
            return;
        var descriptor = Open(path, flags: 0);
        if (descriptor < 0)
            throw new IOException($"open of '{path}' failed: {Marshal.GetLastPInvokeErrorMessage()}.");
        using var directory = new SafeFileHandle(descriptor, ownsHandle: true);
        SyncData(directory, path);
    }

    public void Reserve(SafeFileHandle file, long lengthBytes, string path) =>
        RandomAccess.SetLength(file, Math.Max(lengthBytes, RandomAccess.GetLength(file)));

    public SafeFileHandle? TryOpenLocked(string path)
    {
        try
        {
            return File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (IOException error) when (error.HResult == Locked)
        {
            return null;
        }
    }

    private static int Sync(SafeFileHandle file)
    {
        if (!OperatingSystem.IsMacOS())
            return FSync(file);

        // Some file systems reject F_FULLFSYNC with EINVAL, ENOTTY or ENOTSUP.
        var result = FileControl(file, FullSync);
        return result != 0 && Marshal.GetLastPInvokeError() is 22 or 25 or 45 ? FSync(file) : result;
    }

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static partial int FSync(SafeFileHandle file);

    [LibraryImport("libc", EntryPoint = "fcntl", SetLastError = true)]
    private static partial int FileControl(SafeFileHandle file, int command);

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Open(string path, int flags);
}
