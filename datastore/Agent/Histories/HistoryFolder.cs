// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Agent.Layout;
using Raft.Agent.Members;
using Raft.AgentApi;
using Raft.Client;
using Raft.Node;
using Raft.Protocol.V1;

namespace Raft.Agent.Histories;

/// <summary>
/// Finds the folder for a running cluster. A cluster that continues none of the folders of its ID gets the next one, so that retention,
/// verification and restores never mix two histories.
/// </summary>
/// <remarks>A copied or rewound disk keeps the identity of its history, so the objects are also compared with the log.</remarks>
internal sealed class HistoryFolder(BackupRepository repository, ClusterClient members, CancellationToken stop)
{
    /// <summary>How well a cluster fits a folder, from the worst to the best.</summary>
    private enum Fit
    {
        None,
        Possible,
        HasLastBackup,
        HasLastArchivedEntry,
    }

    private CallOptions Options => ClusterClient.Options.WithCancellationToken(stop);

    public static async Task<ClusterLocation> FindAsync(
        BackupRepository repository, MemberAccess access, ClusterLocation cluster, ILogger logger, CancellationToken stop)
    {
        using var members = access.OpenAll();
        var existing = await StoreInventory.ListFoldersAsync(repository, cluster, stop);
        if (await new HistoryFolder(repository, members, stop).SelectAsync(existing) is { } continued)
            return continued;

        var next = cluster.WithNumber(existing.Select(static folder => folder.GetNumber()).DefaultIfEmpty(0).Max() + 1);
        if (existing.Count > 0)
        {
            logger.LogWarning(
                "The cluster continues no earlier backup of its ID, because it was restored, copied, rewound or created again. Its history "
                + "gets the folder {Folder}",
                next);
        }

        return next;
    }

    private async Task<ClusterLocation?> SelectAsync(List<ClusterLocation> folders)
    {
        (Fit Fit, ClusterLocation? Folder) best = (Fit.None, null);
        foreach (var folder in folders.OrderByDescending(static folder => folder.GetNumber()))
        {
            // Read the store first, because another machine can add objects at any time.
            var history = await StoredHistory.ReadAsync(repository, folder, stop);
            var fit = await CompareAsync(history);
            if (fit > best.Fit)
                best = (fit, folder);
        }

        return best.Folder;
    }

    private async Task<Fit> CompareAsync(StoredHistory stored)
    {
        var archived = await FindLastEntryAsync(stored.Archive);
        var live = await members.CallAsync(member => new Archive.ArchiveClient(member).PositionAsync(new(), Options));
        ArchiveSources.CheckClusterId(stored.Folder, live.ClusterId);
        if (HistoryDescription.Differ(stored.Description?.Id, HistoryDescription.From(live.History)?.Id))
            return Fit.None;
        if (!stored.Catalog.Backups.All(backup => BackupOrder.MayContinue(backup.Manifest, live.Applied, live.Directories)))
            return Fit.None;
        if (archived?.Index > live.CommitIndex)
            return Fit.None;

        // A rewound cluster may have overtaken its former self. Its log shows that for as long as it has these entries.
        var byBackup = await CompareAsync(stored.Newest);
        if (byBackup == Fit.None || archived is null || await TryReadEntryAsync(archived.Index) is not { } same)
            return byBackup;
        return same.Equals(archived) ? Fit.HasLastArchivedEntry : Fit.None;
    }

    private async Task<Fit> CompareAsync(BackupManifest? backup)
    {
        if (backup is null || await TryReadEntryAsync(backup.LogIndex) is not { } last)
            return Fit.Possible;

        var (written, clock) = (OfflineStateMachine.GetTimeUnixMs(last), backup.Clock.ToUnixTimeMilliseconds());
        if (last.Term != backup.Term || written > clock || written != (backup.LastEntryUnixMs ?? written))
            return Fit.None;
        return written == clock || backup.LastEntryUnixMs > 0 ? Fit.HasLastBackup : Fit.Possible;
    }

    private async Task<RaftEntry?> FindLastEntryAsync(LogArchive archive)
    {
        if (archive.Newest?.Segments.MaxBy(static segment => segment.Name.Last) is not { } last)
            return null;
        try
        {
            return (await ArchiveSegment.ReadAsync(repository, last.Name, stop)).Entries[^1];
        }
        catch (Exception error) when (error.IsUnreadableObject())
        {
            return null; // a verification reports the damage
        }
    }

    /// <summary>Returns null if the member has compacted the entry, or serves too many archivers to send it.</summary>
    private async Task<RaftEntry?> TryReadEntryAsync(ulong index)
    {
        try
        {
            return await ArchiveSources.ReadEntryAsync(new(members), index, Options);
        }
        catch (RpcException error) when (error.StatusCode == StatusCode.ResourceExhausted)
        {
            return null;
        }
    }
}
