// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Raft.Backup;
using Raft.Node;
using Raft.Server.Lifecycle;
using Raft.Server.Options;
using Raft.Storage;
using Raft.Storage.Disk;
using Raft.Storage.Log;
using Raft.Storage.Ordered;

namespace Raft.Server.Snapshots;

/// <summary>The settings for restoring a snapshot.</summary>
/// <param name="Options">The member name, data directory, peer URLs, initial members and cluster token.</param>
/// <param name="SkipHashCheck">Whether to accept a snapshot with a wrong or missing SHA-256 checksum.</param>
/// <param name="RevisionBump">The amount to add to the revision. If positive, all earlier revisions are marked as compacted.</param>
internal sealed record RestoreSettings(ServerOptions Options, string SnapshotPath, bool SkipHashCheck, long RevisionBump);

/// <summary>
/// Restores a snapshot into the data directory for an initial member of a new cluster. The data is written to a staging directory that is
/// renamed when complete, so that a crash cannot leave a partial data directory.
/// </summary>
internal static class SnapshotRestore
{
    private const string StagingSuffix = ".restoring";

    /// <summary>Restores a snapshot and returns the member identity and the restored revision.</summary>
    /// <exception cref="SnapshotException">The snapshot is invalid.</exception>
    /// <exception cref="DataDirectoryException">The directory is in use or not empty.</exception>
    /// <exception cref="IOException">A disk operation failed.</exception>
    public static async Task<(MemberIdentity Identity, long Revision)> RunAsync(RestoreSettings settings)
    {
        var target = Path.TrimEndingDirectorySeparator(Path.GetFullPath(settings.Options.DataDirectory));
        RequireEmpty(target);
        using var snapshot = await SnapshotFile.OpenAsync(settings.SnapshotPath, settings.SkipHashCheck);
        var identity = CreateIdentity(settings, snapshot);
        var staging = target + StagingSuffix;
        RemoveStaging(staging);
        try
        {
            var revision = await WriteAsync(staging, identity, snapshot, settings.RevisionBump);
            RequireEmpty(target);
            if (Directory.Exists(target))
            {
                Directory.Delete(target);
            }

            Directory.Move(staging, target);
            new RealDisk(Path.GetDirectoryName(target)!).SyncDirectory();
            return (identity, revision);
        }
        catch
        {
            RemoveStaging(staging);
            throw;
        }
    }

    /// <summary>
    /// Creates an identity in the same way as for a new cluster, except that the IDs also depend on the snapshot and the revision bump. The
    /// IDs therefore differ from the original cluster's even with the same settings, and members restored with different snapshots or
    /// revision bumps cannot form a cluster.
    /// </summary>
    private static MemberIdentity CreateIdentity(RestoreSettings settings, SnapshotFile snapshot) =>
        InitialIdentity.ForNewCluster(settings.Options with
        {
            InitialClusterToken = string.Create(
            CultureInfo.InvariantCulture, $"{settings.Options.InitialClusterToken} restored {snapshot.Sha256} {settings.RevisionBump}"),
        });

    private static async Task<long> WriteAsync(string staging, MemberIdentity identity, SnapshotFile snapshot, long revisionBump)
    {
        using var directory = DataDirectory.Open(staging);
        directory.Initialize(identity, new LogOptions());
        using var store = directory.OpenStore(new StoreOptions());
        await snapshot.LoadAsync(store, CancellationToken.None);
        try
        {
            return await InitialState.RestoreAsync(store, InitialIdentity.GetMembers(identity), revisionBump);
        }
        catch (InvalidDataException error)
        {
            throw new SnapshotException($"Cannot restore the snapshot: {error.Message}", error);
        }
    }

    private static void RequireEmpty(string target)
    {
        if (File.Exists(target) || (Directory.Exists(target) && Directory.EnumerateFileSystemEntries(target).Any()))
        {
            throw new DataDirectoryException(
                DataDirectoryProblem.UnknownContent,
                $"--data-dir: '{target}' is not empty. Specify a new directory, or move the existing one.");
        }
    }

    /// <summary>
    /// Removes the staging directory left by an interrupted restore. Opening the directory first ensures that it is a data directory and
    /// not in use.
    /// </summary>
    private static void RemoveStaging(string staging)
    {
        if (Directory.Exists(staging))
        {
            DataDirectory.Open(staging).Dispose();
            Directory.Delete(staging, recursive: true);
        }
    }
}
