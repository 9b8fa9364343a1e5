// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Security.Cryptography;
using k8s;
using k8s.Models;
using KubeOps.KubernetesClient;
using Raft.Operator.Api;
using Raft.Operator.Effects.Backups;
using Raft.Operator.Effects.Certificates;
using Raft.Operator.Effects.Members;
using Raft.Operator.Extensions.Caching;
using Raft.Operator.Planning;
using Raft.Operator.Planning.Certificates;
using Raft.Operator.Planning.Observation;
using Raft.Operator.Planning.Recovery;

namespace Raft.Operator.Effects.Observation;

/// <summary>Reads the Kubernetes objects and the members of a cluster.</summary>
internal sealed class ClusterObserver(
    IKubernetesClient kubernetes,
    CachedObjects cached,
    LiveObjects live,
    CacheService caches,
    BackupCaches backups,
    Expectations expectations,
    SecretStore secrets,
    KubernetesFeatureReader featureReader,
    OutageReader outages,
    CacheAudit audit,
    NodeReader nodes,
    WarningReader warnings,
    PodTrial trial,
    VolumeTrialReader volumeTrial,
    LocalVolumeReader localVolumes,
    CanaryHashes hashes,
    MemberObserver memberObserver,
    RecoveryObserver recoveryObserver,
    SuccessionReader successions,
    MemberClients clients,
    LeaderWatches leaderWatches) : IClusterObserver
{
    /// <summary>How long a reconciliation waits for a watch event before yielding its worker to other clusters.</summary>
    private static readonly TimeSpan CacheTimeout = TimeSpan.FromMilliseconds(500);

    public async Task<ClusterObservation?> ObserveAsync(
        RaftCluster cluster, ClusterObservation? previous, CancellationToken cancellationToken)
    {
        await caches.Synchronized.WaitAsync(cancellationToken).ConfigureAwait(false);
        return await expectations.AreFulfilledAsync(ObjectKey.Of(cluster), cancellationToken).ConfigureAwait(false)
            ? await ObserveAsync(cluster, cached, previous, cancellationToken).ConfigureAwait(false)
            : null;
    }

    public Task<ClusterObservation> ObserveLiveAsync(RaftCluster cluster, CancellationToken cancellationToken) =>
        ObserveAsync(cluster, live, previous: null, cancellationToken);

    public Task<bool> WaitForCachesAsync(RaftCluster cluster, CancellationToken cancellationToken) =>
        expectations.WaitAsync(ObjectKey.Of(cluster), CacheTimeout, cancellationToken);

    public Task<bool> AuditCachesAsync(RaftCluster cluster, CancellationToken cancellationToken) =>
        audit.RunIfDueAsync(cluster, cancellationToken);

    public bool IsWatched(RaftCluster cluster) => leaderWatches.FindConnection(ObjectKey.Of(cluster)) is not null;

    public void CloseIdleConnections(RaftCluster cluster) =>
        clients.Close(ObjectKey.Of(cluster), keep: leaderWatches.FindConnection(ObjectKey.Of(cluster)));

    public void Forget(RaftCluster cluster)
    {
        leaderWatches.Stop(ObjectKey.Of(cluster));
        clients.Close(ObjectKey.Of(cluster));
        expectations.Forget(ObjectKey.Of(cluster));
        secrets.Forget(cluster);
        warnings.Forget(cluster);
        trial.Forget(cluster);
        localVolumes.Forget(cluster);
        hashes.Forget(cluster);
        audit.Forget(cluster);
    }

    private async Task<ClusterObservation> ObserveAsync(
        RaftCluster cluster, IObjectReader objects, ClusterObservation? previous, CancellationToken cancellationToken)
    {
        var names = ClusterNames.Of(cluster);
        var features = await featureReader.ReadAsync(cancellationToken).ConfigureAwait(false);

        // Read the pods before the PVCs. Otherwise, a new pod's PVC could be missing from the result and appear to have been deleted.
        var pods = await PodReader.ReadAsync(names, objects, cancellationToken).ConfigureAwait(false);
        var readingStatefulSet = GetAsync<V1StatefulSet>(names, names.StatefulSet, objects, previous, cancellationToken);
        var readingVolumes = ReadVolumesAsync(cluster, names, objects, cancellationToken);
        var observingMembers = ObserveMembersAsync(cluster, pods, readingVolumes, cancellationToken);
        var readingObjects = ReadObjectsAsync(names, objects, previous, cancellationToken);
        var readingSecrets = ReadSecretsAsync(cluster, previous, cancellationToken);
        await Task.WhenAll(observingMembers, readingStatefulSet, readingVolumes, readingObjects, readingSecrets).ConfigureAwait(false);

        var (members, probes) = await observingMembers.ConfigureAwait(false);
        var observation = new ClusterObservation
        {
            StatefulSet = await readingStatefulSet.ConfigureAwait(false),
            Pods = pods,
            Volumes = await readingVolumes.ConfigureAwait(false),
            Members = members,
            Probes = probes,
            Objects = await readingObjects.ConfigureAwait(false),
            Secrets = await readingSecrets.ConfigureAwait(false),
            Backups = backups.OfCluster(ObjectKey.Of(cluster)),
            Neighbors = successions.ListNeighbors(cluster),
            Freeze = successions.FindFreeze(names),
            Features = features,
            FreshIdentity = new FreshIdentity(new ClusterId(CreateId()), new MemberId(CreateId())),
        };
        observation = await outages.CompleteAsync(cluster, observation, cancellationToken).ConfigureAwait(false);
        observation = await recoveryObserver.CompleteAsync(cluster, observation, cancellationToken).ConfigureAwait(false);
        return observation with
        {
            Nodes = await nodes.ReadAsync(cluster, pods, cancellationToken).ConfigureAwait(false),
            Warnings = await warnings.ReadAsync(cluster, observation, cancellationToken).ConfigureAwait(false),
            PodRejection = await trial.FindRejectionAsync(cluster, observation, cancellationToken).ConfigureAwait(false),
            VolumeTrial = await volumeTrial.ReadAsync(cluster, cancellationToken).ConfigureAwait(false),
            Comparison = hashes.Read(cluster, pods),
            ForeignClaims = await ForeignClaimReader.ReadAsync(cluster, observation, objects, cancellationToken).ConfigureAwait(false),
        };
    }

    /// <summary>Leaves out the pods that a recovery is fencing. They count as unreachable.</summary>
    private async Task<(MemberList, ImmutableDictionary<string, MemberProbe>)> ObserveMembersAsync(
        RaftCluster cluster, ImmutableArray<PodView> pods, Task<ImmutableArray<VolumeView>> readingVolumes,
        CancellationToken cancellationToken)
    {
        if (cluster.Status?.Recovery.LacksQuorum() == true)
        {
            var volumes = (await readingVolumes.ConfigureAwait(false)).ToDictionary(volume => volume.Ordinal);
            pods = pods.RemoveAll(pod => FencingRule.IsDoomed(cluster.Status, pod, volumes.GetValueOrDefault(pod.Ordinal)));
        }

        return await memberObserver.ObserveAsync(cluster, pods, cancellationToken).ConfigureAwait(false);
    }

    private async Task<ImmutableArray<VolumeView>> ReadVolumesAsync(
        RaftCluster cluster, ClusterNames names, IObjectReader objects, CancellationToken cancellationToken)
    {
        var claims = await objects.ListAsync<V1PersistentVolumeClaim>(names, names.Claim, cancellationToken).ConfigureAwait(false);
        var volumes = claims.Select(claim => VolumeView.From(claim, names)).OfType<VolumeView>();
        var completed = await StorageClassReader.CompleteAsync(kubernetes.ApiClient, cluster, volumes, cancellationToken)
            .ConfigureAwait(false);
        return await localVolumes.CompleteAsync(cluster, completed, cancellationToken).ConfigureAwait(false);
    }

    private async Task<ImmutableArray<IKubernetesObject<V1ObjectMeta>>> ReadObjectsAsync(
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

    private async Task<ImmutableArray<SecretView>> ReadSecretsAsync(
        RaftCluster cluster, ClusterObservation? previous, CancellationToken cancellationToken)
    {
        if (!cluster.Spec.Tls.Enabled)
            return [];
        var stored = await Task.WhenAll(CertificateNames.InUseOrSpec(cluster).SelectMany(names => names.All).Distinct()
            .Where(name => MayExist<V1Secret>(ClusterNames.Of(cluster), name, previous))
            .Select(name => secrets.ReadAsync(cluster, name, cancellationToken))).ConfigureAwait(false);
        return [.. stored.OfType<StoredSecret>().Select(secret => secret.View)];
    }

    private async Task<T?> GetAsync<T>(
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

    /// <summary>Creates a random non-zero ID.</summary>
    private static ulong CreateId()
    {
        Span<byte> bytes = stackalloc byte[sizeof(ulong)];
        ulong id;
        do
        {
            RandomNumberGenerator.Fill(bytes);
            id = BinaryPrimitives.ReadUInt64LittleEndian(bytes);
        }
        while (id == 0);

        return id;
    }
}
