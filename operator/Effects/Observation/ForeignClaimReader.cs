// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Effects.Observation;

/// <summary>
/// Finds PVCs that new pods would mount but that were not created for this cluster. A StatefulSet uses any existing PVC with the expected
/// name.
/// </summary>
internal static class ForeignClaimReader
{
    public static async Task<ImmutableArray<Ownership>> ReadAsync(
        RaftCluster cluster, ClusterObservation observation, IObjectReader objects, CancellationToken cancellationToken)
    {
        var names = ClusterNames.Of(cluster);
        var missingPods = cluster.Spec.Replicas + (RecordedProgress.Of(cluster).HasMoveBegun ? 1 : 0) - observation.StatefulSetReplicas;
        // These reads go to the API server, so skip them until pods are about to be created. No pods are created until the client Service
        // and the PodDisruptionBudget exist.
        var areObjectsCreated = observation.Objects.Any(existing => existing.Metadata.Name == names.ClientService)
            && (!cluster.Spec.DisruptionBudget.Enabled || observation.Objects.Any(existing => existing is V1PodDisruptionBudget));
        if (missingPods <= 0 || !areObjectsCreated)
            return [];
        var claims = await Task.WhenAll(Enumerable.Range(observation.StatefulSetReplicas, missingPods).Select(
            ordinal => objects.GetAsync<V1PersistentVolumeClaim>(names, names.Claim(ordinal), cancellationToken))).ConfigureAwait(false);
        var foreign = claims.OfType<V1PersistentVolumeClaim>().Where(claim => claim.GetLabel(Labels.Cluster) != names.Cluster);
        return [.. foreign.Select(Ownership.Of)];
    }
}
