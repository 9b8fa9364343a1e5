// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Grpc.Core;
using Raft.Agent.Layout;
using Raft.Agent.Members;
using Raft.AgentApi;
using Raft.Client;
using Raft.Node;
using Raft.Protocol.V1;

namespace Raft.Agent.Backups;

/// <summary>
/// Finds the folder for a running cluster. A cluster that does not continue the objects of its ID (see <see cref="Histories"/>) gets the
/// next folder, so that retention, verification and restores never mix two histories.
/// </summary>
internal sealed class HistoryFolder(BackupRepository repository, ClusterClient members, CancellationToken stop)
{
    private CallOptions Options => ClusterClient.Options.WithCancellationToken(stop);

    /// <param name="first">The folder of the first history.</param>
    public async Task<ClusterLocation> FindAsync(ClusterLocation first)
    {
        var number = await repository.Store.ListAsync(ObjectNames.GetPrefix(first.Namespace, first.Name), stop)
            .Select(stored => ParseNumber(stored.Name.Split('/')[2], first.ClusterId))
            .Append(1)
            .MaxAsync(cancellationToken: stop);
        var latest = Locate(first, number);
        return await IsContinuedAsync(latest) ? latest : Locate(first, number + 1);
    }

    private static int ParseNumber(string folder, string id) =>
        folder.Split('.') is [var own, var suffix] && own == id && int.TryParse(suffix, CultureInfo.InvariantCulture, out var number)
            ? number
            : 1;

    private static ClusterLocation Locate(ClusterLocation first, int number) =>
        number == 1 ? first : first with { ClusterId = string.Create(CultureInfo.InvariantCulture, $"{first.ClusterId}.{number}") };

    private async Task<bool> IsContinuedAsync(ClusterLocation folder)
    {
        // Read the store first, because another machine can add objects at any time.
        var backups = (await BackupCatalog.ReadAsync(repository, folder, previous: null, stop)).Backups;
        var archived = await FindLastEntryAsync(folder);
        var live = await members.CallAsync(member => new Archive.ArchiveClient(member).PositionAsync(new(), Options));
        if (!backups.All(backup => Histories.MayContinue(backup.Manifest, live.Applied, live.Directories)))
            return false;
        if (archived?.Index > live.CommitIndex)
            return false;

        // A rewound cluster may have overtaken its former self. Its log shows that for as long as it has these entries.
        if (archived is not null && await TryReadEntryAsync(archived.Index) is { } same && !same.Equals(archived))
            return false;
        if (backups is not [{ Manifest: var newest }, ..] || await TryReadEntryAsync(newest.LogIndex) is not { } last)
            return true;
        return last.Term == newest.Term && OfflineStateMachine.GetTimeUnixMs(last) <= newest.Clock.ToUnixTimeMilliseconds();
    }

    private async Task<RaftEntry?> FindLastEntryAsync(ClusterLocation folder)
    {
        var chain = (await LogArchive.ReadAsync(repository, folder, stop)).Newest;
        if (chain?.Segments.MaxBy(static segment => segment.Name.Last) is not { } last)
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
