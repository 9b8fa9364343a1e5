// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Storage.Disk;
using Raft.Storage.Log;
using Raft.Storage.Ordered;
using Raft.Storage.Rocks;

namespace Raft.Storage;

/// <summary>
/// Finds the remains of a stopped member in its data directory. Unlike <see cref="DataDirectory"/>, it needs only the store, and it
/// never writes. While it is open, the member cannot start.
/// </summary>
public sealed class DirectoryRemains : IDisposable
{
    private const string CurrentName = "CURRENT";

    private readonly string _path;
    private readonly Action<string> _warn;
    private readonly List<FileStream> _locks = [];

    private DirectoryRemains(string path, Action<string> warn) => (_path, _warn) = (path, warn);

    /// <summary>The identity of the member, or null if its file is missing or damaged.</summary>
    public MemberIdentity? Identity { get; private set; }

    /// <summary>The directory of the store's RocksDB database.</summary>
    public string DatabasePath { get; private set; } = "";

    /// <param name="warn">Receives a sentence about each part of the directory that cannot be used.</param>
    /// <exception cref="IOException">The directory is in use or unreadable, or it has no store.</exception>
    /// <exception cref="Protocol.NewerDataException">The directory needs a newer version of this software.</exception>
    public static DirectoryRemains Open(string path, Action<string> warn)
    {
        var remains = new DirectoryRemains(path, warn);
        try
        {
            // Unlike a test for existence, a listing tells a missing directory from missing permissions.
            _ = Directory.GetFileSystemEntries(path);
            remains.Lock(Path.Combine(path, "lock"));
            remains.Identity = remains.ReadIdentity();
            remains.DatabasePath = remains.FindDatabase();

            // RocksDB's own lock reveals a running member whose lock file has been deleted.
            remains.Lock(Path.Combine(remains.DatabasePath, "LOCK"));
            return remains;
        }
        catch
        {
            remains.Dispose();
            throw;
        }
    }

    /// <summary>Returns the value of a key in the store's files, or null.</summary>
    /// <exception cref="StoreException">The store cannot be read.</exception>
    public byte[]? ReadStored(byte[] key)
    {
        try
        {
            using var settings = new RocksSettings(StoreOptions.Frugal);
            using var database = RocksDatabase.Open(DatabasePath, settings.Keys, settings.Values, isReadOnly: true);
            using var value = database.Get(snapshot: null, database.DefaultFamily, key, fillsCache: false);
            return value.Exists ? value.Span.ToArray() : null;
        }
        catch (RocksException error)
        {
            throw new StoreException($"Cannot read the store in '{DatabasePath}': {error.Message}", error);
        }
    }

    /// <summary>Returns the name of the manifest, which lists the table files of the database.</summary>
    public string FindManifest() => FindCurrent(DatabasePath, Directory.GetFiles(DatabasePath, "MANIFEST-*"), "manifest");

    /// <param name="applied">The last entry that the store contains.</param>
    public LogSalvage OpenLog(EntryId applied) => new(new ReadOnlyDisk(Locate(DataDirectory.LogName)), applied, _warn);

    public void Dispose() => _locks.ForEach(static file => file.Dispose());

    /// <summary>Like <see cref="Open"/>, for a directory that this process has locked.</summary>
    internal static DirectoryRemains OfLockedDirectory(string path)
    {
        var remains = new DirectoryRemains(path, warn: static _ => { });
        remains.DatabasePath = remains.FindDatabase();
        return remains;
    }

    /// <summary>Takes shared locks, which need no write access. A member uses flock, as opening does, and RocksDB uses fcntl.</summary>
    private void Lock(string path)
    {
        if (!File.Exists(path))
        {
            return;
        }

        try
        {
            _locks.Add(File.OpenRead(path));
            if (OperatingSystem.IsLinux())
            {
                _locks[^1].Lock(0, 1);
            }
        }
        catch (IOException error) when (error.HResult == PortableFileCalls.Locked)
        {
            throw new DataDirectoryException(DataDirectoryProblem.InUse, "It is in use by another process. Stop the member first.", error);
        }
    }

    /// <summary>Returns the path that an entry would be taken from at the next start, which completes a committed replacement.</summary>
    private string Locate(string name)
    {
        var replacement = Path.Combine(_path, DirectoryReplacement.Name);
        var isReplaced = DataDirectory.IsInitialized(replacement) && Path.Exists(Path.Combine(replacement, name));
        return Path.Combine(isReplaced ? replacement : _path, name);
    }

    private MemberIdentity? ReadIdentity()
    {
        var path = Locate(IdentityFile.Name);
        try
        {
            return IdentityFile.Read(new ReadOnlyDisk(Path.GetDirectoryName(path)!)).Identity;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            _warn($"'{path}' is missing, damaged or unreadable. Make sure that the directory belongs to the right cluster.");
            return null;
        }
    }

    private string FindDatabase()
    {
        var store = Locate(DataDirectory.StoreName);
        var generations = Directory.Exists(store) ? Directory.GetDirectories(store, "generation-*") : [];
        return Path.Combine(store, FindCurrent(store, generations, "database"));
    }

    /// <summary>Returns the name in a directory's file CURRENT. If that file is of no use, there must be only one candidate.</summary>
    private string FindCurrent(string directory, string[] candidates, string kind)
    {
        var pointer = Path.Combine(directory, CurrentName);
        var names = candidates.Select(static path => Path.GetFileName(path)).Order(StringComparer.Ordinal).ToList();
        if (TryRead(pointer) is { } current && names.Contains(current))
        {
            return current;
        }

        if (names is not [var only])
        {
            throw new DataDirectoryException(
                DataDirectoryProblem.Corrupt,
                names is []
                    ? $"'{directory}' contains no {kind}, and the log alone is not enough. Use another member or a backup."
                    : $"'{pointer}' does not say which {kind} is the current one: {string.Join(" or ", names)}. Copy the data directory, "
                        + "write each name into that file in turn, and compare the dry runs.");
        }

        _warn($"'{pointer}' is missing, damaged or unreadable. The only {kind}, {only}, is used.");
        return only;
    }

    private static string? TryRead(string path)
    {
        try
        {
            return File.ReadAllText(path).Trim();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
