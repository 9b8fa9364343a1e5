// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using System.Runtime.InteropServices;

namespace Raft.Storage;

/// <summary>
/// An entry of a data directory that this process may not use. RocksDB and <see cref="Directory.Exists"/> can report it as missing or
/// corrupt, so only asking the system tells such an entry from damage.
/// </summary>
/// <param name="Owner">The name or number of its owner, or null if the system does not tell.</param>
public sealed partial record DeniedFile(string Path, string? Owner, UnixFileMode Mode)
{
    private const int Execute = 1;
    private const int Write = 2;
    private const int Read = 4;
    private const int PermissionDenied = 13;

    /// <summary>The name or number of the user of this process. In a container, the user often has no name.</summary>
    public static string CurrentUser => OperatingSystem.IsWindows() ? Environment.UserName : NameOf(GetUser());

    /// <summary>Returns the first such entry, or null. Ignores entries that are not the member's, such as <c>lost+found</c>.</summary>
    public static DeniedFile? Find(string dataDirectory) => Examine(new DirectoryInfo(dataDirectory), DataDirectory.IsOwnEntry);

    private static DeniedFile? Examine(FileSystemInfo entry, Func<string, bool> includes)
    {
        if (OperatingSystem.IsWindows() || !entry.Exists)
        {
            return null;
        }

        var needed = entry is DirectoryInfo ? Read | Write | Execute : entry.Extension is ".sst" ? Read : Read | Write;
        if (Access(entry.FullName, needed) != 0 && Marshal.GetLastPInvokeError() == PermissionDenied)
        {
            return new(entry.FullName, FindOwner(entry.FullName), entry.UnixFileMode);
        }

        try
        {
            return (entry as DirectoryInfo)?.EnumerateFileSystemInfos()
                .Where(child => includes(child.Name)).OrderBy(static child => child.Name, StringComparer.Ordinal)
                .Select(static child => Examine(child, static _ => true)).FirstOrDefault(static denied => denied is not null);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return null; // the disk is failing, or the directory has just been deleted
        }
    }

    private static string? FindOwner(string path)
    {
        const int WorkingDirectory = -100;
        const uint OwnerMask = 8;
        const int OwnerField = 5;

        // Unlike that of stat, the result of statx has the same layout on all architectures.
        Span<uint> fields = stackalloc uint[64];
        try
        {
            return StatX(WorkingDirectory, path, 0, OwnerMask, fields) == 0 ? NameOf(fields[OwnerField]) : null;
        }
        catch (EntryPointNotFoundException)
        {
            return null;
        }
    }

    /// <summary>The record of a user starts with the name.</summary>
    private static string NameOf(uint user) => GetUserRecord(user) is not 0 and var record
        ? Marshal.PtrToStringUTF8(Marshal.ReadIntPtr(record))!
        : user.ToString(CultureInfo.InvariantCulture);

    [LibraryImport("libc", EntryPoint = "access", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Access(string path, int mode);

    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int StatX(int directory, string path, int flags, uint mask, Span<uint> fields);

    [LibraryImport("libc", EntryPoint = "geteuid")]
    private static partial uint GetUser();

    [LibraryImport("libc", EntryPoint = "getpwuid")]
    private static partial nint GetUserRecord(uint user);
}
