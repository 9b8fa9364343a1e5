// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;
using k8s;
using k8s.Models;
using KubeOps.KubernetesClient;
using Raft.Operator.Api;
using Raft.Operator.Effects.Certificates;
using Raft.Operator.Planning;
using Raft.Operator.Planning.Certificates;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Effects.Observation;

/// <summary>Reads the Kubernetes objects that the operator creates for a cluster, other than its pods.</summary>
internal sealed class OwnedObjectReader(
    IKubernetesClient kubernetes, CachedObjects cached, SecretStore secrets, LocalVolumeReader localVolumes)
{
    public async Task<ImmutableArray<VolumeView>> ReadVolumesAsync(
        RaftCluster cluster, ClusterNames names, IObjectReader objects, CancellationToken cancellationToken)
    {
        var claims = await objects.ListAsync<V1PersistentVolumeClaim>(names, names.Claim, cancellationToken).ConfigureAwait(false);
        var volumes = claims.Select(claim => VolumeView.From(claim, names)).OfType<VolumeView>();
        var completed = await StorageClassReader.CompleteAsync(kubernetes.ApiClient, cluster, volumes, cancellationToken)
            .ConfigureAwait(false);
        return await localVolumes.CompleteAsync(cluster, completed, cancellationToken).ConfigureAwait(false);
    }

    public async Task<ImmutableArray<IKubernetesObject<V1ObjectMeta>>> ReadObjectsAsync(
        ClusterNames names, IObjectReader objects, ClusterObservation? previous, CancellationToken cancellationToken)
    {
        var account = GetAsync<V1ServiceAccount>(names, names.Cluster, objects, previous, cancellationToken);
        var peers = GetAsync<V1Service>(names, names.PeerService, objects, previous, cancellationToken);
        var client = GetAsync<V1Service>(names, names.ClientService, objects, previous, cancellationToken);
        var budget = GetAsync<V1PodDisruptionBudget>(names, names.Cluster, objects, previous, cancellationToken);
        await Task.WhenAll(account, peers, client, budget).ConfigureAwait(false);
        IKubernetesObject<V1ObjectMeta>?[] found =
        [
            await account.ConfigureAwait(false), await peers.ConfigureAwait(false), await client.ConfigureAwait(false),
            await budget.ConfigureAwait(false),
        ];
        return [.. found.OfType<IKubernetesObject<V1ObjectMeta>>()];
    }

    public async Task<ImmutableArray<SecretView>> ReadSecretsAsync(
        RaftCluster cluster, ClusterObservation? previous, CancellationToken cancellationToken)
    {
        if (!cluster.Spec.Tls.Enabled)
            return [];
        var stored = await Task.WhenAll(CertificateNames.InUseOrSpec(cluster).SelectMany(names => names.All).Distinct()
            .Where(name => MayExist<V1Secret>(ClusterNames.Of(cluster), name, previous))
            .Select(name => secrets.ReadAsync(cluster, name, cancellationToken))).ConfigureAwait(false);
        return [.. stored.OfType<StoredSecret>().Select(secret => secret.View)];
    }

    public async Task<T?> GetAsync<T>(
        ClusterNames names, string name, IObjectReader objects, ClusterObservation? previous, CancellationToken cancellationToken)
        where T : IKubernetesObject<V1ObjectMeta> =>
        MayExist<T>(names, name, previous) ? await objects.GetAsync<T>(names, name, cancellationToken).ConfigureAwait(false) : default;

    /// <summary>
    /// Returns false if the object is not cached and the previous observation has just confirmed that it does not exist. Skipping the
    /// lookup is safe, because the step that creates an object fails if the name has been taken in the meantime.
    /// </summary>
    private bool MayExist<T>(ClusterNames names, string name, ClusterObservation? previous)
        where T : IKubernetesObject<V1ObjectMeta> =>
        previous is null
        || cached.GetVersion<T>(names, name) is not null
        || previous.StatefulSet is T
        || previous.Objects.Any(existing => existing is T && existing.Metadata.Name == name)
        || previous.Secrets.Any(secret => secret.Name == name);
}
