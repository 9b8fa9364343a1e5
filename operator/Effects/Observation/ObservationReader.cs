// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Security.Cryptography;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Effects.Backups;
using Raft.Operator.Extensions.Caching;
using Raft.Operator.Planning;
using Raft.Operator.Planning.Observation;
using Raft.Operator.Planning.Recovery;

namespace Raft.Operator.Effects.Observation;

/// <summary>Assembles one observation from the Kubernetes objects and the members of a cluster.</summary>
internal sealed class ObservationReader(
    KubernetesFeatureReader featureReader, OwnedObjectReader owned, MemberObserver memberObserver, BackupCaches backups,
    SuccessionReader successions, OutageReader outages, RecoveryObserver recoveryObserver, DetailReader details)
{
    public async Task<ClusterObservation> ReadAsync(
        RaftCluster cluster, IObjectReader objects, ClusterObservation? previous, CancellationToken cancellationToken)
    {
        var names = ClusterNames.Of(cluster);
        var features = await featureReader.ReadAsync(cancellationToken).ConfigureAwait(false);

        // Read the pods before the PVCs. Otherwise, a new pod's PVC could be missing from the result and appear to have been deleted.
        var pods = await PodReader.ReadAsync(names, objects, cancellationToken).ConfigureAwait(false);
        var readingStatefulSet = owned.GetAsync<V1StatefulSet>(names, names.StatefulSet, objects, previous, cancellationToken);
        var readingVolumes = owned.ReadVolumesAsync(cluster, names, objects, cancellationToken);
        var observingMembers = ObserveMembersAsync(cluster, pods, readingVolumes, cancellationToken);
        var readingObjects = owned.ReadObjectsAsync(names, objects, previous, cancellationToken);
        var readingSecrets = owned.ReadSecretsAsync(cluster, previous, cancellationToken);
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
        return await details.CompleteAsync(cluster, observation, objects, cancellationToken).ConfigureAwait(false);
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
