// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Binary;
using System.Security.Cryptography;
using Microsoft.Win32.SafeHandles;
using Raft.KeyValue.Migration;
using Raft.Node.Ports;
using Raft.Storage.Disk;
using Raft.Storage.Log;
using Raft.Storage.Migration;
using Raft.Storage.Ordered;

namespace Raft.Storage;

/// <summary>The data directory of a member. While it is open, other processes cannot use it.</summary>
/// <remarks>
/// <code>
/// lock          locked while the directory is open (flock)
/// identity      the identity of the member, and the cluster version
/// peers         the peers' data directory IDs
/// revision-ages how old some revisions are, with periodic compaction
/// log/          the write-ahead log; with the file INCOMPLETE if it is known to have lost entries
/// store/        the RocksDB database
/// forced        exists while --force-new-cluster has acted and is still set
/// restored      exists from `snapshot restore` until the first start
/// fixtures/     self-signed certificates, if any
/// staging/      snapshots that are being sent or received; emptied at each start
/// restoring/    exists while a replacement for the identity, the log and the store is prepared
/// initializing  exists during the initialization
/// </code>
/// Initialization writes the identity file last. An interrupted initialization leaves an <c>initializing</c> file but no identity,
/// and the next initialization replaces the log and the store.
/// </remarks>
/// <example>
/// <c>tests/Unit/Datastore/Storage/ExampleTests.cs</c> compiles and runs this example.
/// <code>
/// using var directory = DataDirectory.Open(path);
/// if (directory.Identity is null)
///     directory.Initialize(identity, options); // only on the first start
///
/// using var store = directory.OpenStore(new());
/// var (log, recovered) = directory.OpenLog(options);
/// log.Dispose(); // close the log and the store before the directory
/// </code>
/// </example>
public sealed class DataDirectory : IDisposable
{
    public const string StoreName = "store";
    public const string StagingName = "staging";
    public const string ForcedName = "forced";
    public const string RestoredName = "restored";
    public const string CertificatesName = "fixtures";
    internal const string InitializingName = "initializing";
    internal const string LogName = "log";
    private const string LockName = "lock";
    private const string LostEntriesName = "INCOMPLETE";

    private const UnixFileMode Others = (UnixFileMode)0b000_111_111;

    private readonly SafeFileHandle _lock;
    private readonly RealDisk _root;

    private DataDirectory(string path, SafeFileHandle lockFile)
    {
        Path = path;
        _lock = lockFile;
        _root = new RealDisk(path);
    }

    /// <summary>The absolute path of the data directory.</summary>
    public string Path { get; }

    /// <summary>The identity of the member, or null if the directory is uninitialized.</summary>
    public MemberIdentity? Identity { get; private set; }

    /// <summary>The cluster version that software must support to open this directory.</summary>
    public uint ClusterVersion { get; private set; } = Protocol.ClusterVersion.Oldest;

    /// <summary>Whether the cluster version is below the oldest supported one, so that <see cref="Migrate"/> is required.</summary>
    public bool NeedsMigration => ClusterVersion < Protocol.ClusterVersion.Oldest;

    /// <summary>
    /// The directory's permissions in octal if they grant access to other users; otherwise null. Pre-existing directories and mounted
    /// volumes may have such permissions.
    /// </summary>
    public string? ExposedMode =>
        !OperatingSystem.IsWindows() && File.GetUnixFileMode(Path) is var mode && (mode & Others) != 0
            ? Convert.ToString((int)mode, 8)
            : null;

    /// <summary>Whether the directory belongs to a member. Does not open it.</summary>
    public static bool IsInitialized(string path) => File.Exists(System.IO.Path.Combine(path, IdentityFile.Name));

    /// <summary>Returns when an initialized directory got its identity, or its present cluster version. Does not open it.</summary>
    public static DateTime GetIdentityTime(string path) => File.GetLastWriteTimeUtc(System.IO.Path.Combine(path, IdentityFile.Name));

    /// <summary>Whether a restore into the directory has started, but not stored all of its data.</summary>
    public static bool HasUnfinishedRestore(string path) =>
        System.IO.Path.Combine(path, DirectoryReplacement.Name) is var location && Directory.Exists(location) && !IsInitialized(location);

    /// <summary>Makes this process use the file API of systems other than Linux.</summary>
    public static void UsePortableFiles() => NativeFile.Calls = new PortableFileCalls();

    /// <summary>Makes the files that this process creates accessible only to their owner.</summary>
    public static void RestrictNewFiles() => NativeFile.RestrictNewFiles();

    /// <summary>
    /// Opens a data directory, or creates it if it does not exist, and reads its identity. All files that this process creates from then on
    /// have mode 0600 and all directories 0700, as in etcd. RocksDB has no option for file permissions, so the method sets the process
    /// umask.
    /// </summary>
    /// <exception cref="DataDirectoryException">The directory cannot be used. No files were modified.</exception>
    public static DataDirectory Open(string path)
    {
        NativeFile.RestrictNewFiles();
        path = System.IO.Path.GetFullPath(path);
        try
        {
            Directory.CreateDirectory(path);
            var lockPath = System.IO.Path.Combine(path, LockName);
            var lockExisted = File.Exists(lockPath);
            var lockFile = NativeFile.Calls.TryOpenLocked(lockPath)
                ?? throw new DataDirectoryException(
                    DataDirectoryProblem.InUse, $"The data directory '{path}' is in use by another process.");
            var directory = new DataDirectory(path, lockFile);
            try
            {
                DirectoryReplacement.InstallIfCommitted(path);
                directory.ReadIdentity();
                DirectoryReplacement.DeleteUnlessCommitted(path);
                return directory;
            }
            catch
            {
                if (!lockExisted)
                {
                    File.Delete(lockPath);
                }

                directory.Dispose();
                throw;
            }
        }
        catch (Exception error) when (error is UnauthorizedAccessException or IOException and not DataDirectoryException)
        {
            throw new DataDirectoryException(
                DataDirectoryProblem.Inaccessible, $"Cannot open the data directory '{path}': {error.Message}", error);
        }
    }

    /// <summary>
    /// Initializes the directory for a member. If a crash interrupts initialization, the directory remains uninitialized.
    /// </summary>
    /// <exception cref="InvalidOperationException">The directory is already initialized.</exception>
    public void Initialize(MemberIdentity identity, LogOptions options)
    {
        if (Identity is not null)
        {
            throw new InvalidOperationException($"The data directory '{Path}' is already initialized.");
        }

        ArgumentOutOfRangeException.ThrowIfZero(identity.ClusterId);
        ArgumentOutOfRangeException.ThrowIfZero(identity.MemberId);
        AtomicFile.Write(_root, InitializingName, []);
        foreach (var name in new[] { LogName, StoreName, StagingName })
        {
            CreateEmpty(PathOf(name));
        }

        identity = identity with { DirectoryId = CreateId() };
        SegmentedLog.Create(new RealDisk(PathOf(LogName)), options, LogIdentityOf(identity));
        IdentityFile.Write(_root, identity); // the directory is initialized as soon as this file is durable
        _root.Delete(InitializingName);
        _root.SyncDirectory();
        Identity = identity;
    }

    /// <summary>
    /// Starts preparing new contents, with an empty log, while the current contents remain in use. Only one replacement can exist at a
    /// time.
    /// </summary>
    public DirectoryReplacement BeginReplacement(MemberIdentity identity, LogOptions options)
    {
        var replacement = new DirectoryReplacement(Path, identity with { DirectoryId = CreateId() });
        try
        {
            var log = System.IO.Path.Combine(replacement.Location, LogName);
            CreateEmpty(log);
            SegmentedLog.Create(new RealDisk(log), options, LogIdentityOf(identity));
            return replacement;
        }
        catch
        {
            replacement.Dispose();
            throw;
        }
    }

    /// <summary>Atomically replaces the identity, the log and the store. Close the log and both stores first.</summary>
    public void Replace(DirectoryReplacement replacement)
    {
        replacement.Commit();
        DirectoryReplacement.InstallIfCommitted(Path);
        ReadIdentity();
    }

    /// <summary>Returns a way to read the log and the store without changing them.</summary>
    /// <exception cref="DataDirectoryException">The directory has no store.</exception>
    public DirectoryRemains Inspect() => DirectoryRemains.OfLockedDirectory(Path);

    /// <summary>
    /// Locks out the releases that lack the oldest supported cluster version, and assigns the directory ID that release 0.0.1 omits, in one
    /// atomic step. The log is migrated when it is opened, and the store when it applies that version.
    /// </summary>
    public void Migrate()
    {
        var identity = RequireIdentity();
        IdentityFile.Write(_root, identity.DirectoryId == 0 ? identity with { DirectoryId = CreateId() } : identity);
        ReadIdentity();
    }

    /// <summary>Records a higher cluster version, so that older software stops before it touches the log or the store.</summary>
    public void RaiseClusterVersion(uint version)
    {
        if (version > ClusterVersion)
        {
            IdentityFile.Write(_root, RequireIdentity(), version);
            ClusterVersion = version;
        }
    }

    /// <summary>Returns the peers' data directory IDs, by member ID.</summary>
    /// <exception cref="DataDirectoryException">The file is damaged. No files were modified.</exception>
    public IReadOnlyDictionary<ulong, ulong> ReadPeerDirectories() =>
        _root.List().Contains(PeersFile.Name) ? PeersFile.Read(_root) : new Dictionary<ulong, ulong>();

    /// <summary>Replaces the peers' data directory IDs. They are durable when this method returns.</summary>
    public void WritePeerDirectories(IReadOnlyDictionary<ulong, ulong> directories) => PeersFile.Write(_root, directories);

    /// <summary>Returns the ages that were last written for the current data, if any.</summary>
    public IReadOnlyList<RevisionAge> ReadRevisionAges() => RevisionAgesFile.Read(_root, RequireIdentity().DirectoryId);

    public void WriteRevisionAges(IReadOnlyList<RevisionAge> ages) => RevisionAgesFile.Write(_root, RequireIdentity().DirectoryId, ages);

    /// <summary>Opens the log of an initialized directory.</summary>
    /// <exception cref="CorruptLogException">The log is damaged. No files were modified.</exception>
    /// <exception cref="ForeignLogException">The log belongs to another member. No files were modified.</exception>
    /// <exception cref="DataDirectoryException">The log is known to have lost entries.</exception>
    public (WriteAheadLog Log, RecoveredLog Recovered) OpenLog(LogOptions options)
    {
        var disk = new RealDisk(PathOf(LogName));
        if (disk.List().Contains(LostEntriesName))
        {
            throw new DataDirectoryException(
                DataDirectoryProblem.Corrupt,
                $"An earlier start has recorded in '{disk.Describe(LostEntriesName)}' that the log has lost acknowledged entries.");
        }

        var identity = LogIdentityOf(RequireIdentity());
        FormerSegments.Migrate(disk, options, identity);
        return WriteAheadLog.Open(disk, options, identity);
    }

    /// <summary>Keeps the log from being opened again, because its member must not vote without the entries that it has lost.</summary>
    public void RecordLostEntries(string finding)
    {
        try
        {
            AtomicFile.Write(new RealDisk(PathOf(LogName)), LostEntriesName, System.Text.Encoding.UTF8.GetBytes(finding + "\n"));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The member stops anyway, and the loss is the more important error.
        }
    }

    /// <summary>Opens the store of an initialized directory.</summary>
    /// <exception cref="StoreException">The store is damaged or cannot be opened.</exception>
    public RocksStore OpenStore(StoreOptions options)
    {
        RequireIdentity();
        CreateEmpty(PathOf(StagingName));
        return RocksStore.Open(PathOf(StoreName), PathOf(StagingName), options);
    }

    /// <summary>Releases the lock. Close the log and the store first.</summary>
    public void Dispose() => _lock.Dispose();

    /// <summary>Whether the member needs the entry with this name, if it exists.</summary>
    internal static bool IsOwnEntry(string name) => name.Replace(AtomicFile.TemporarySuffix, "", StringComparison.Ordinal)
        is LockName or IdentityFile.Name or PeersFile.Name or LogName or StoreName or StagingName or CertificatesName or ForcedName
        or RestoredName or InitializingName or DirectoryReplacement.Name;

    private void ReadIdentity()
    {
        var names = _root.List();
        if (names.Contains(IdentityFile.Name))
        {
            var document = IdentityFile.Read(_root);
            (Identity, ClusterVersion) = (document.Identity, document.ClusterVersion ?? FormerVersions.Unrecorded);
            foreach (var name in new[] { LogName, StoreName })
            {
                if (!Directory.Exists(PathOf(name)))
                {
                    throw new DataDirectoryException(
                        DataDirectoryProblem.Corrupt,
                        $"'{PathOf(name)}' is missing, although the member is initialized. Nothing was changed.");
                }
            }

            return;
        }

        if (!names.Contains(InitializingName) && Remains.Find(Path, names) is { } first)
        {
            // One of these names may be a coincidence, but together they are a member's.
            throw new DataDirectoryException(
                names.Contains(LogName) && names.Contains(StoreName) ? DataDirectoryProblem.Corrupt : DataDirectoryProblem.UnknownContent,
                $"The data directory '{Path}' has no identity file, but contains '{first}', which may be the data of a member. Nothing "
                + "was changed.");
        }
    }

    /// <summary>Returns a random ID, which is never 0.</summary>
    private static ulong CreateId() => BinaryPrimitives.ReadUInt64LittleEndian(RandomNumberGenerator.GetBytes(sizeof(ulong))) | 1;

    private static void CreateEmpty(string path)
    {
        if (Directory.Exists(path))
        {
            Directory.Delete(path, recursive: true);
        }

        Directory.CreateDirectory(path);
    }

    private MemberIdentity RequireIdentity() =>
        Identity ?? throw new InvalidOperationException($"The data directory '{Path}' is not initialized.");

    private string PathOf(string name) => System.IO.Path.Combine(Path, name);

    private static LogIdentity LogIdentityOf(MemberIdentity identity) => new(identity.ClusterId, new(identity.MemberId));
}
