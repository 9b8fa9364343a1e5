// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;
using System.Net;
using k8s;
using k8s.Autorest;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Effects.Observation;

/// <summary>Finds the members whose nodes are down. Makes no API requests for pods that respond, or have just been created.</summary>
internal sealed class OutageReader(IKubernetes kubernetes, NodeReader nodes, TimeProvider time)
{
    private static readonly TimeSpan StartTime = TimeSpan.FromSeconds(20);

    /// <summary>How long all clusters share one list of the available volumes.</summary>
    private static readonly TimeSpan ListAgeMax = TimeSpan.FromSeconds(15);

    private volatile VolumeList? _available;

    public async Task<ClusterObservation> CompleteAsync(RaftCluster cluster, ClusterObservation observation, CancellationToken stop)
    {
        var outages = ImmutableDictionary<int, OutageView>.Empty;
        foreach (var pod in observation.Pods.Where(pod => IsSuspect(pod, observation)))
        {
            if (await FindAsync(cluster, observation, pod, stop).ConfigureAwait(false) is { } outage)
                outages = outages.Add(pod.Ordinal, outage);
        }

        return observation with
        {
            Outages = outages,
            Pods = [.. observation.Pods.Select(pod => pod with { NodeLost = pod.Node is not null && outages.ContainsKey(pod.Ordinal) })],
        };
    }

    /// <summary>Returns null if the object does not exist.</summary>
    private static async Task<T?> FindAsync<T>(Task<T> reading)
    {
        try
        {
            return await reading.ConfigureAwait(false);
        }
        catch (HttpOperationException error) when (error.Response.StatusCode == HttpStatusCode.NotFound)
        {
            return default;
        }
    }

    private static bool Reaches(NodeView node, V1PersistentVolume volume) =>
        volume.Spec.NodeAffinity?.Required?.NodeSelectorTerms.Any(term => (term.MatchExpressions ?? []).All(node.Satisfies)) != false;

    private bool IsSuspect(PodView pod, ClusterObservation observation) => pod.Terminating
        || (!pod.Ready && time.GetUtcNow() - pod.CreatedAt >= StartTime
            && observation.Probes.GetValueOrDefault(pod.Name) is null or MemberProbe.Unreachable);

    private async Task<OutageView?> FindAsync(RaftCluster cluster, ClusterObservation observation, PodView pod, CancellationToken stop)
    {
        OutageView? outage = null;
        try
        {
            if (pod.Node is { } name)
            {
                var node = await FindAsync(kubernetes.CoreV1.ReadNodeAsync(name, cancellationToken: stop)).ConfigureAwait(false);
                outage = Describe(name, node);
                if (outage is null)
                    return null;
            }

            if (observation.Volumes.FirstOrDefault(claim => claim.Ordinal == pod.Ordinal)?.PersistentVolume is not { } bound
                || await FindAsync(kubernetes.CoreV1.ReadPersistentVolumeAsync(bound, cancellationToken: stop)).ConfigureAwait(false)
                    is not { } volume
                || VolumeLossReader.FindMachine(volume) is not { Values: [var machine] } label)
                return outage;

            outage ??= Describe(machine, (await kubernetes.CoreV1.ListNodeAsync(
                labelSelector: $"{label.Key}={machine}", cancellationToken: stop).ConfigureAwait(false)).Items.FirstOrDefault());
            if (outage is null)
                return null;

            // Without the permission to look for a spare volume, waiting is the choice that discards nothing.
            outage = outage with { HasLocalVolume = true, LacksSpareVolume = true };
            return outage with { LacksSpareVolume = !await HasSpareAsync(cluster, observation, volume, stop).ConfigureAwait(false) };
        }
        catch (HttpOperationException error) when (error.Response.StatusCode == HttpStatusCode.Forbidden)
        {
            return outage;
        }

        OutageView? Describe(string name, V1Node? node)
        {
            var ready = node?.Status?.Conditions?.FirstOrDefault(condition => condition.Type == "Ready");
            var since = PodView.Utc(ready?.LastTransitionTime ?? node?.CreationTimestamp());
            var tainted = PodView.Utc(node?.Spec?.Taints?.FirstOrDefault(taint => taint.Effect == "NoExecute")?.TimeAdded);
            return ready?.Status == "True"
                ? null
                : new(node?.Name() ?? name, since) { EvictsAt = (tainted ?? since) + pod.OutageToleration };
        }
    }

    /// <summary>Whether a new pod could get a volume like the lost one, on a node that accepts the pod.</summary>
    private async Task<bool> HasSpareAsync(
        RaftCluster cluster, ClusterObservation observation, V1PersistentVolume lost, CancellationToken stop)
    {
        var placement = cluster.Spec.Placement;
        var free = (await nodes.ReadAsync(isUrgent: true, stop).ConfigureAwait(false))
            .Where(node => node.Accepts(placement) && !Reaches(node, lost))
            .Where(node => placement?.RequireSpread is null || observation.Pods.All(pod => pod.Node != node.Name)).ToList();
        if (free.Count == 0)
            return false;

        var name = lost.Spec.StorageClassName ?? "";
        if (name.Length > 0 && await FindAsync(kubernetes.StorageV1.ReadStorageClassAsync(name, cancellationToken: stop))
            .ConfigureAwait(false) is { Provisioner: not "kubernetes.io/no-provisioner" })
            return true;

        var size = observation.Volumes.Max(claim => claim.Requested?.ToDecimal());
        var spares = (await ListAvailableAsync(stop).ConfigureAwait(false)).Count(volume =>
            (volume.Spec.StorageClassName ?? "") == name && volume.Spec.Capacity["storage"].ToDecimal() >= size
            && volume.Spec.VolumeMode != "Block" && volume.Spec.AccessModes.Contains("ReadWriteOnce")
            && free.Exists(node => Reaches(node, volume)));

        // A member that is already being replaced takes a volume first.
        return spares > observation.Volumes.Count(claim => claim.Terminating || claim.PersistentVolume is null);
    }

    private async Task<List<V1PersistentVolume>> ListAvailableAsync(CancellationToken stop)
    {
        if (_available is { } known && time.GetUtcNow() - known.ListedAt < ListAgeMax)
            return known.Volumes;

        var (volumes, next) = (new List<V1PersistentVolume>(), (string?)null);
        do
        {
            var page = await kubernetes.CoreV1.ListPersistentVolumeAsync(continueParameter: next, limit: 500, cancellationToken: stop)
                .ConfigureAwait(false);
            volumes.AddRange(page.Items.Where(volume => volume is { Spec.ClaimRef: null, Metadata.DeletionTimestamp: null }));
            next = page.Continue();
        }
        while (!string.IsNullOrEmpty(next));

        _available = new(volumes, time.GetUtcNow());
        return volumes;
    }

    private sealed record VolumeList(List<V1PersistentVolume> Volumes, DateTimeOffset ListedAt);
}
