// SPDX-License-Identifier: Apache-2.0

using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Raft.Storage.Disk;

/// <summary>Uses .NET's file API.</summary>
internal sealed partial class PortableFileCalls : IFileCalls
{
    /// <summary>ERROR_SHARING_VIOLATION, or EWOULDBLOCK.</summary>
    private static int Locked => OperatingSystem.IsWindows() ? unchecked((int)0x80070020) : OperatingSystem.IsLinux() ? 11 : 35;

    public void SyncData(SafeFileHandle file, string path) => RandomAccess.FlushToDisk(file);

    /// <summary>.NET cannot open a directory. O_RDONLY is 0 on every Unix, and Windows has no equivalent call.</summary>
    public void SyncDirectory(string path)
    {
        if (OperatingSystem.IsWindows())
            return;
        var descriptor = Open(path, flags: 0);
        if (descriptor < 0)
            throw new IOException($"open of '{path}' failed: {Marshal.GetLastPInvokeErrorMessage()}.");
        using var directory = new SafeFileHandle(descriptor, ownsHandle: true);
        RandomAccess.FlushToDisk(directory);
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

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Open(string path, int flags);
}
