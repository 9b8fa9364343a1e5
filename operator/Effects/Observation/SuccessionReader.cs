// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using System.Collections.Immutable;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Extensions.Caching;
using Raft.Operator.Planning;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Effects.Observation;

/// <summary>Finds the records of promotions and freezes in the caches.</summary>
internal sealed class SuccessionReader
{
    private readonly ObjectCache<V1PersistentVolumeClaim> _claims;
    private readonly ObjectCache<V1Secret>? _secrets;

    /// <summary>
    /// The PVCs that have had a record, with the names of their clusters. Reading all PVCs of a namespace for each cluster would take
    /// quadratic time.
    /// </summary>
    private readonly ConcurrentDictionary<ObjectKey, string> _candidates = new();

    /// <inheritdoc cref="Neighbor.Carried"/>
    private readonly ConcurrentDictionary<ObjectKey, SourceRecord> _carried = new();

    public SuccessionReader(IEnumerable<IInformer> informers)
    {
        _claims = informers.OfType<Informer<V1PersistentVolumeClaim>>().First().Cache;
        _secrets = informers.OfType<Informer<V1Secret>>().FirstOrDefault()?.Cache;
        _claims.Stored += Note;
        _claims.Removed += Forget;
        foreach (var claim in _claims.ListAll())
            Note(claim);

        var clusters = informers.OfType<Informer<RaftCluster>>().First().Cache;
        clusters.Stored += NoteRecovery;
        clusters.Removed += cluster => _carried.TryRemove(ObjectKey.Of(cluster), out _);
        foreach (var cluster in clusters.ListAll())
            NoteRecovery(cluster);
    }

    /// <summary>Raised with a cluster when a PVC that records its replacement changes. None of its own objects shows that.</summary>
    public event Action<ObjectKey>? Changed;

    public ImmutableArray<Neighbor> ListNeighbors(RaftCluster cluster)
    {
        var names = ClusterNames.Of(cluster);
        var promoted = _candidates.Where(candidate => candidate.Key.Namespace == names.Namespace).Select(candidate => candidate.Value);
        var sources = (cluster.Spec.Bootstrap?.Follow?.Endpoints ?? []).Select(names.FindCluster).OfType<string>();
        var recovered = _carried.Select(record => record.Key).Where(key => key.Namespace == names.Namespace).Select(key => key.Name);
        var others = promoted.Union(recovered).Union(sources).Where(name => name != names.Cluster).Order(StringComparer.Ordinal);
        return [.. others.Select(name => Read(names with { Cluster = name }))];
    }

    public FreezeRecord? FindFreeze(ClusterNames names) =>
        _secrets?.Get(new ObjectKey(names.Namespace, names.Cluster), names.FreezeRecord) is { Metadata.DeletionTimestamp: null } record
            ? new(record.Uid(), PodView.Utc(record.CreationTimestamp()) ?? default, record.GetLabel(Labels.ClusterUid))
            : null;

    private static IEnumerable<SourceRecord> ListReplaced(V1PersistentVolumeClaim claim) =>
        SourceRecord.Parse(claim.GetAnnotation(Labels.Source))?.ListReplaced() ?? [];

    private Neighbor Read(ClusterNames names)
    {
        var claims = _claims.List(new ObjectKey(names.Namespace, names.Cluster));
        var volumes = claims.Select(claim => VolumeView.From(claim, names)).OfType<VolumeView>();
        return new(names.Cluster, [.. volumes.Where(volume => !volume.Terminating).OrderBy(volume => volume.Ordinal)])
        {
            Carried = _carried.GetValueOrDefault(new ObjectKey(names.Namespace, names.Cluster)),
        };
    }

    private void NoteRecovery(RaftCluster cluster)
    {
        if (SourceRecord.Parse(cluster.Status?.Recovery?.Source) is { } record)
            _carried[ObjectKey.Of(cluster)] = record;
        else
            _carried.TryRemove(ObjectKey.Of(cluster), out _);
    }

    private void Note(V1PersistentVolumeClaim claim)
    {
        if (ListReplaced(claim).Any())
            _candidates[ObjectKey.Of(claim)] = claim.GetLabel(Labels.Cluster);
        Announce(claim);
    }

    private void Forget(V1PersistentVolumeClaim claim)
    {
        _candidates.TryRemove(ObjectKey.Of(claim), out _);
        Announce(claim);
    }

    private void Announce(V1PersistentVolumeClaim claim)
    {
        foreach (var source in ListReplaced(claim))
            Changed?.Invoke(new ObjectKey(claim.Namespace(), source.Name));
    }
}
