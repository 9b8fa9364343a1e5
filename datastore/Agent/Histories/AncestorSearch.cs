// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Layout;
using Raft.AgentApi;
using Raft.Protocol.V1;

namespace Raft.Agent.Histories;

/// <summary>Finds the target of a rollback among the ancestors of the running history. Other histories never count.</summary>
/// <param name="live">The record of the running cluster.</param>
/// <param name="own">The running cluster's name in the store.</param>
internal sealed class AncestorSearch(HistoryRecord live, ClusterLocation own)
{
    /// <summary>Returns the ancestor that has served at the target, or null if that is the running history.</summary>
    public HistoryAncestor? Select(RecoveryPoint target)
    {
        return HadBegun(live.BeganUnixMs, live.FirstRevision)
            ? null
            : live.Ancestors.FirstOrDefault(ancestor => HadBegun(ancestor.BeganUnixMs, ancestor.FirstRevision))
                ?? live.Ancestors.LastOrDefault();

        bool HadBegun(long beganUnixMs, long firstRevision) =>
            target.Time is { } time ? beganUnixMs <= time.ToUnixTimeMilliseconds() : firstRevision <= target.Revision;
    }

    /// <summary>Whether a time precedes a restore from a file or a source that did not name its history.</summary>
    public bool PrecedesUnknownParent(RecoveryPoint target) =>
        live.Ancestors.Count == 0 && target.Time?.ToUnixTimeMilliseconds() < live.BeganUnixMs;

    /// <summary>Whether the running cluster has the right revision for a time, although a restore may have discarded writes.</summary>
    /// <param name="revision">The last revision that the running cluster has from before the time.</param>
    public bool CanAnswer(RecoveryPoint target, long revision)
    {
        if (target.Time is null || Select(target) is not { } ancestor)
            return true;

        // Only a later write of that ancestor proves that none is missing.
        return ListSince(ancestor).All(step => revision < step.Fork.Revision);
    }

    /// <summary>Returns the ancestor's folder, and the target there. A time after its end means its last state.</summary>
    public async Task<(ClusterLocation Folder, RecoveryPoint Target)> LocateAsync(
        BackupRepository repository, HistoryAncestor ancestor, RecoveryPoint target, CancellationToken stop)
    {
        var described = Ancestor.From(ancestor);
        var cluster = described.Location?.Split('/') is [var @namespace, var name, var id]
            ? new ClusterLocation(@namespace, name, id)
            : own with { ClusterId = $"{ancestor.ClusterId:x}" };
        var folders = await StoreInventory.ListFoldersAsync(repository, cluster, stop);
        var found = (await StoredHistory.ReadAllAsync(repository, folders, stop)).FindAll(history => history.Is(described));

        // A recovery records no folder, and a copy of a disk has the same IDs as its original.
        if (found.Count > 1)
            found.RemoveAll(history => !history.Catalog.Backups.All(one => BackupOrder.MayContinue(one.Manifest, ancestor.Fork, null)));
        if (found is not [var only])
        {
            throw new AgentException(
                AgentFailureReason.TargetUnreachable,
                $"The target precedes the restore or recovery of this cluster from {cluster}, of which the store has no backup that is "
                + "clearly its own.");
        }

        var isAfterEnd = target.Time > only.ActiveAt && only.IsArchivedToItsEnd([described]);
        return (only.Folder, isAfterEnd ? RecoveryPoint.Latest : target);
    }

    /// <summary>A rollback is requested by the revision of its preview, so that revision must lead to the same state.</summary>
    /// <exception cref="AgentException">A later history has used the revision again.</exception>
    public void RequireUnique(HistoryAncestor ancestor, long revision)
    {
        var steps = ListSince(ancestor);
        var nextStarts = steps.Select(static step => step.FirstRevision).Prepend(live.FirstRevision);
        var isReused = steps.Zip(nextStarts).Any(step => revision > step.First.Fork.Revision && revision >= step.Second);
        if (!isReused)
            return;

        throw new AgentException(
            AgentFailureReason.TargetAmbiguous,
            $"The target is revision {revision} from before a restore, whose bump was so small that the cluster has used this revision "
            + "again. Nothing was changed. Restore that time into a second cluster, and copy the keys from there.");
    }

    /// <summary>Returns an ancestor and the later ones, starting with the latest.</summary>
    private List<HistoryAncestor> ListSince(HistoryAncestor ancestor) => [.. live.Ancestors.Take(live.Ancestors.IndexOf(ancestor) + 1)];
}
