// SPDX-License-Identifier: Apache-2.0

using k8s.Models;

namespace Raft.Operator.Planning.Objects;

/// <summary>Labels and annotations that a spec adds to an object. In a change, null removes one.</summary>
internal sealed record GivenMetadata(Dictionary<string, string?> Labels, Dictionary<string, string?> Annotations)
{
    public static GivenMetadata Of(V1ObjectMeta metadata) => new(Copy(metadata.Labels), Copy(metadata.Annotations));

    /// <summary>Returns the metadata from a spec, and the annotations that list its names.</summary>
    public static GivenMetadata Of(IDictionary<string, string>? labels, IDictionary<string, string>? annotations)
    {
        var given = new GivenMetadata(Copy(labels), Copy(annotations));
        given.Annotations[Planning.Labels.GivenAnnotations] = Names(given.Annotations);
        given.Annotations[Planning.Labels.GivenLabels] = Names(given.Labels);
        return given;

        static string? Names(Dictionary<string, string?> map) =>
            map.Count == 0 ? null : string.Join(',', map.Keys.Order(StringComparer.Ordinal));
    }

    /// <summary>Returns the change that applies this metadata, and removes what an earlier spec has added.</summary>
    public GivenMetadata Except(GivenMetadata actual)
    {
        return new(
            Change(Labels, actual.Labels, Planning.Labels.GivenLabels),
            Change(Annotations, actual.Annotations, Planning.Labels.GivenAnnotations));

        Dictionary<string, string?> Change(Dictionary<string, string?> desired, Dictionary<string, string?> existing, string list) =>
            desired.Keys.Union(actual.Annotations.GetValueOrDefault(list)?.Split(',') ?? [])
                .Where(name => desired.GetValueOrDefault(name) != existing.GetValueOrDefault(name))
                .ToDictionary(name => name, desired.GetValueOrDefault);
    }

    private static Dictionary<string, string?> Copy(IDictionary<string, string>? map) =>
        map?.ToDictionary(one => one.Key, string? (one) => one.Value) ?? [];
}
