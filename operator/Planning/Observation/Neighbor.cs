// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;

namespace Raft.Operator.Planning.Observation;

/// <summary>Another cluster in the namespace, as its PVCs describe it. Its RaftCluster may have been deleted.</summary>
/// <param name="Volumes">The PVCs that are not being deleted.</param>
internal sealed record Neighbor(string Name, ImmutableArray<VolumeView> Volumes)
{
    /// <summary>The record that its last recovery has taken from the PVCs which it has deleted.</summary>
    public SourceRecord? Carried { get; init; }

    /// <summary>Returns a record for each cluster in whose place this one serves.</summary>
    public IEnumerable<SourceRecord> ListReplaced()
    {
        var sources = Volumes.Select(volume => volume.Source).Where(source => source is not null).DefaultIfEmpty(Carried);
        return sources.SelectMany(source => source?.ListReplaced() ?? []).Distinct().Where(record => !HasFailedBack(record));
    }

    /// <summary>An approval says that this cluster serves after all.</summary>
    private bool HasFailedBack(SourceRecord record) =>
        Volumes.Any(volume => volume.Replacement is { } mark && mark.Successor == record.Name && !(volume.ApprovedAt >= mark.At));
}
