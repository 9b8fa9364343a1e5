// SPDX-License-Identifier: Apache-2.0

using k8s.Models;

namespace Raft.Operator.Planning.Tests.Histories;

/// <summary>The moves of Flux, Velero and Kubernetes in the local namespace, and the upgrades of the operator.</summary>
internal sealed class Tools(ClusterSet clusters, ClusterOwner owner)
{
    public IEnumerable<Move> ListMoves() =>
    [
        new("remove the approvals", clusters.All.Any(one => one.HasApprovalAnnotation), RemoveApprovals),
        new("restart all pods", true, RestartPods),
        new("restore the namespace from snapshots", true, () => RestoreNamespace(waitsForFiles: false)),
        new("restore the namespace from files", true, RestoreFiles),
        new("restore the namespace without files", true, RestoreWithoutFiles),
        new("upgrade from 0.7.0", true, () => Upgrade(ForgetRecordsAfter070)),
        new("upgrade from 0.6.0", true, () => Upgrade(ForgetRecordsAfter060)),
        .. clusters.Local.Select(one => new Move(
            $"restore the old objects of {one}", one is { IsFree: true, Standing: Standing.Superseded }, () => RestoreOldObjects(one))),
    ];

    private static void ForgetRecordsAfter070(Installation one)
    {
        foreach (var claim in one.Run.Kubernetes.Claims.Values)
            (claim.ReplacedBy, claim.ApprovedAt) = (null, null);
        one.Run.Standby.Freeze = one.Run.Standby.Freeze is { } freeze ? freeze with { ClusterUid = null } : null;
        one.HasLostFailback = false;
        one.ApprovedAt = one.HasApprovalAnnotation ? one.ApprovedAt : 0;
    }

    private void ForgetRecordsAfter060(Installation one)
    {
        one.Run.Cluster.SetAnnotation(Labels.ApproveStart, null);
        ForgetRecordsAfter070(one);
        foreach (var claim in one.Run.Kubernetes.Claims.Values)
            claim.Source = null;
        one.Run.Standby.Freeze = null;
        one.Replaced.Clear();
        (one.WasFrozen, one.PromotedAt, one.BlindSpot) = (false, 0, BlindSpot.EarlierOperator);

        // The namesake of a remote source may have been deleted by the time that the record is written.
        if (one is { IsRemote: false, Source: { IsRemote: true } source })
            clusters[source.Name].DoubtedAt = owner.Time;
    }

    private void RemoveApprovals()
    {
        foreach (var one in clusters.All)
            one.Run.Cluster.SetAnnotation(Labels.ApproveStart, null);
    }

    private void RestartPods()
    {
        foreach (var kubernetes in clusters.All.Where(one => !one.IsLost).Select(one => one.Run.Kubernetes))
            kubernetes.Pods.Clear();
    }

    private void RestoreNamespace(bool waitsForFiles)
    {
        foreach (var one in clusters.Local)
        {
            one.RestoreObjects(waitsForFiles);
            one.DoubtedAt = one.Run.Standby.Freeze is null ? one.DoubtedAt : owner.Time;
        }
    }

    /// <summary>Velero copies only the volumes that a pod has mounted.</summary>
    private void RestoreFiles()
    {
        foreach (var unmounted in clusters.Local.Where(one => one.Run.Kubernetes.Pods.Count == 0))
            unmounted.Run.WipeVolumes();
        RestoreNamespace(waitsForFiles: true);
        var waiting = ListPods(clusters.Local);

        clusters.Settle();

        Assert.True(waiting.TrueForAll(pod => pod.DeletionTimestamp is null), "a pod was deleted while it waited for its files");
        waiting.ForEach(pod => pod.IsRestoringFiles = false);
    }

    private void RestoreWithoutFiles()
    {
        RestoreNamespace(waitsForFiles: false);
        foreach (var one in clusters.Local)
        {
            one.Run.WipeVolumes();
            one.WasStopped = true;
        }
    }

    /// <summary>Restores one cluster from a backup that is older than the promotion of its standby.</summary>
    private void RestoreOldObjects(Installation one)
    {
        var freeze = one.Run.Standby.Freeze;
        one.Run.Standby.Freeze = null;
        one.Run.Neighbors.Clear();
        one.Apply(bootstrap: null);
        clusters.Settle();

        one.RestoreObjects(waitsForFiles: false);
        one.Run.Standby.Freeze = freeze;
        one.WasStarted = false;
        clusters.Connect(one);
    }

    /// <summary>Pretends that the history so far has happened under a release, by removing the records that it did not write.</summary>
    private void Upgrade(Action<Installation> forget)
    {
        // Any release replaces the pods that Velero has restored, once their cluster may start.
        var running = ListPods(clusters.All.Where(one => one.Runs)).FindAll(pod => pod.ClusterUid == TestResources.ClusterUid);
        foreach (var one in clusters.All)
        {
            forget(one);
            one.Run.RestartOperator();
        }

        clusters.Settle();

        Assert.True(running.TrueForAll(pod => pod.Running), "the upgrade of the operator has restarted a pod");
    }

    private static List<Simulated.Pod> ListPods(IEnumerable<Installation> installations) =>
        [.. installations.SelectMany(one => one.Run.Kubernetes.Pods.Values)];
}
