// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Raft.Backup;
using Raft.Node;
using Raft.Protocol;
using Raft.Server.Lifecycle.Starting;
using Raft.Server.Settings;
using Raft.Storage;
using Raft.Storage.Disk;
using Raft.Storage.Log;
using Raft.Storage.Ordered;

namespace Raft.Server.Commands.Snapshots;

/// <summary>The settings for restoring a snapshot.</summary>
/// <param name="Options">The member name, data directory, peer URLs, initial members and cluster token.</param>
/// <param name="SkipHashCheck">Whether to accept a snapshot with a wrong or missing SHA-256 checksum.</param>
/// <param name="RevisionBump">
/// The amount to add to the revision. If positive, all earlier revisions are marked as compacted. If null, the revision jumps at the first
/// start.
/// </param>
internal sealed record RestoreSettings(ServerOptions Options, string SnapshotPath, bool SkipHashCheck, long? RevisionBump)
{
    /// <summary>The user's command, for errors that offer a corrected one.</summary>
    public string Command { get; init; } = "raft-server snapshot restore";

    /// <summary>Under a hold, the previous release must be able to run the cluster, so its history gets no identity.</summary>
    public bool NamesHistory => !Options.HoldClusterVersion;
}

/// <summary>
/// Restores a snapshot into the data directory for an initial member of a new cluster. The directory is filled in place, because it
/// may be a link or a mount point. A <see cref="DirectoryReplacement"/> ensures that a crash leaves either all of the data or none.
/// </summary>
internal static class SnapshotRestore
{
    /// <summary>Restores a snapshot and returns the member identity and the restored revision.</summary>
    /// <exception cref="SnapshotException">The snapshot is invalid.</exception>
    /// <exception cref="SettingException">The settings could split the cluster.</exception>
    /// <exception cref="DataDirectoryException">The directory is in use, or contains the data of a member.</exception>
    /// <exception cref="IOException">A disk operation failed.</exception>
    public static async Task<(MemberIdentity Identity, long Revision)> RunAsync(RestoreSettings settings)
    {
        var target = Path.TrimEndingDirectorySeparator(Path.GetFullPath(settings.Options.DataDirectory));
        if (DataDirectory.IsInitialized(target))
        {
            throw NotEmpty(target);
        }

        using var snapshot = await SnapshotFile.OpenAsync(settings.SnapshotPath, settings.SkipHashCheck);
        var identity = CreateIdentity(settings, snapshot);
        var existed = Path.Exists(target);
        using var directory = DataDirectory.Open(target);
        if (directory.Identity is not null)
        {
            throw NotEmpty(target);
        }

        try
        {
            var revision = await FillAsync(directory, identity, snapshot, settings);
            await File.WriteAllBytesAsync(Path.Combine(target, DataDirectory.RestoredName), []);
            new RealDisk(existed ? target : Path.GetDirectoryName(target)!).SyncDirectory();
            return (identity, revision);
        }
        catch when (!existed)
        {
            Directory.Delete(target, recursive: true);
            throw;
        }
    }

    /// <summary>
    /// Creates an identity in the same way as for a new cluster, except that the IDs also depend on all that determines the initial state.
    /// The IDs therefore differ from the original cluster's even with the same settings, and members restored with different snapshots,
    /// revision bumps or cluster versions cannot form a cluster.
    /// </summary>
    private static MemberIdentity CreateIdentity(RestoreSettings settings, SnapshotFile snapshot)
    {
        var version = settings.NamesHistory ? $" version {ClusterVersion.Histories}" : "";
        var token = string.Create(
            CultureInfo.InvariantCulture,
            $"{settings.Options.InitialClusterToken} restored {snapshot.Sha256} {settings.RevisionBump}{version}");
        return InitialIdentity.ForNewCluster(settings.Options with { InitialClusterToken = token });
    }

    private static async Task<long> FillAsync(
        DataDirectory directory, MemberIdentity identity, SnapshotFile snapshot, RestoreSettings settings)
    {
        using var replacement = directory.BeginReplacement(identity, new LogOptions());
        long revision;
        using (var store = RocksStore.Open(Create(DataDirectory.StoreName), Create(DataDirectory.StagingName), new StoreOptions()))
        {
            await snapshot.LoadAsync(store, CancellationToken.None);
            try
            {
                SplitCheck.Run(store, settings);
                var history = settings.NamesHistory
                    ? new NextHistory(identity.ClusterId) { AwaitsId = true }
                    : new NextHistory(identity.ClusterId) { Start = (Id: 0, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds()) };
                revision = await InitialState.RestoreAsync(store, InitialIdentity.GetMembers(identity), history, settings.RevisionBump);
            }
            catch (InvalidDataException error)
            {
                throw new SnapshotException($"Cannot restore the snapshot: {error.Message}", error);
            }
        }

        directory.Replace(replacement);
        if (settings.NamesHistory)
        {
            directory.RaiseClusterVersion(ClusterVersion.Histories);
        }

        return revision;

        string Create(string name) => Directory.CreateDirectory(Path.Combine(replacement.Location, name)).FullName;
    }

    private static DataDirectoryException NotEmpty(string target) => new(
        DataDirectoryProblem.UnknownContent,
        $"--data-dir: '{target}' is not empty: it has the data of a member. Specify a new directory, or move the existing data.");
}
