// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using System.Collections.Immutable;
using k8s.Models;
using Raft.Operator.Extensions.Caching;
using Raft.Operator.Planning;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Effects.Observation;

/// <summary>Finds the records of promotions and freezes in the caches.</summary>
internal sealed class SuccessionReader
{
    private readonly ObjectCache<V1PersistentVolumeClaim> _claims;
    private readonly ObjectCache<V1Secret>? _secrets;

    /// <summary>The PVCs that have had a record. Reading all PVCs of a namespace for each cluster would take quadratic time.</summary>
    private readonly ConcurrentDictionary<ObjectKey, bool> _candidates = new();

    public SuccessionReader(IEnumerable<IInformer> informers)
    {
        _claims = informers.OfType<Informer<V1PersistentVolumeClaim>>().First().Cache;
        _secrets = informers.OfType<Informer<V1Secret>>().FirstOrDefault()?.Cache;
        _claims.Stored += Note;
        _claims.Removed += claim => _candidates.TryRemove(ObjectKey.Of(claim), out _);
        foreach (var claim in _claims.ListAll())
            Note(claim);
    }

    public ImmutableArray<PromotedCluster> ListPromoted(ClusterNames names) =>
    [
        .. (from candidate in _candidates
            where candidate.Key.Namespace == names.Namespace
            let claim = _claims.Find(candidate.Key)
            where claim is { Metadata.DeletionTimestamp: null } && claim.GetLabel(Labels.Cluster) != names.Cluster
            from source in ListReplaced(claim)
            select new PromotedCluster(claim.GetLabel(Labels.Cluster), source)).Distinct(),
    ];

    public FreezeRecord? FindFreeze(ClusterNames names) =>
        _secrets?.Get(new ObjectKey(names.Namespace, names.Cluster), names.FreezeRecord) is { Metadata.DeletionTimestamp: null } record
            ? new(record.Uid(), PodView.Utc(record.CreationTimestamp()) ?? default)
            : null;

    private static IEnumerable<SourceRecord> ListReplaced(V1PersistentVolumeClaim claim) =>
        SourceRecord.Parse(claim.GetAnnotation(Labels.Source))?.ListReplaced() ?? [];

    private void Note(V1PersistentVolumeClaim claim)
    {
        if (ListReplaced(claim).Any())
            _candidates[ObjectKey.Of(claim)] = true;
    }
}
