// SPDX-License-Identifier: Apache-2.0

namespace Raft.Operator.Planning.Reporting;

/// <summary>Reports another cluster that writes under this one's name in a store, as the archiver or the last backup has found.</summary>
internal static class SharedNameReport
{
    public static Finding? Create(ClusterView view)
    {
        var resources = view.Observation.Backups;
        var archived = resources.Schedules.Where(schedule => schedule.Status.ClusterId == view.Status.ClusterId)
            .Select(schedule => (Store: schedule.Spec.StoreRef.Name, schedule.Status.Archive?.Rival));
        var backedUp = resources.Backups.Where(backup => backup.Status.Position is { } at && at.ClusterId == view.Status.ClusterId)
            .GroupBy(backup => backup.Spec.StoreRef.Name)
            .Select(store => (Store: store.Key, store.MaxBy(backup => backup.Status.CompletedAt)!.Status.Rival));
        if (archived.Concat(backedUp).Where(found => found.Rival is not null).Order().FirstOrDefault() is not (var name, { } rival))
            return null;

        return new(
            true,
            "OtherWriter",
            $"Another cluster, {rival}, writes under this cluster's name in RaftBackupStore {name}, so a restore will wait for your "
            + "choice. Give one of them another name or prefix, or remove its schedule.");
    }
}
