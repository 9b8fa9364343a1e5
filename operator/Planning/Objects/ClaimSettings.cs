// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using k8s.Models;
using Raft.Operator.Api;

namespace Raft.Operator.Planning.Objects;

/// <summary>The storage class and the size that a spec asks for.</summary>
/// <remarks>
/// Each PVC records them in annotations, so that only a change of the spec starts a move. Its own fields cannot show that: Kubernetes fills
/// in the default class, and users and autoscalers expand volumes.
/// </remarks>
internal sealed record ClaimSettings(string Class, long Bytes)
{
    private const string DefaultClass = "(default)";

    public static ClaimSettings Of(RaftCluster cluster) =>
        new(cluster.Spec.Storage.StorageClassName ?? DefaultClass, BytesOf(new(cluster.Spec.Storage.Size)));

    /// <summary>Returns the settings of the claim template, or null if there is none.</summary>
    public static ClaimSettings? Of(V1StatefulSet? set) => set is not null && StatefulSetBuilder.ClaimSize(set) is { } size
        ? new(StatefulSetBuilder.StorageClass(set) ?? DefaultClass, BytesOf(size))
        : null;

    public static long BytesOf(ResourceQuantity size) => (long)Math.Min(size.ToDecimal(), long.MaxValue);

    public void ApplyTo(V1PersistentVolumeClaim claim)
    {
        claim.Spec.StorageClassName = Class == DefaultClass ? null : Class;
        claim.Spec.Resources.Requests["storage"] = new(Bytes, 0, ResourceQuantity.SuffixFormat.BinarySI);
        foreach (var (name, value) in ToAnnotations())
            claim.SetAnnotation(name, value);
    }

    public Dictionary<string, string?> ToAnnotations() =>
        new() { [Labels.StorageClass] = Class, [Labels.StorageBytes] = Bytes.ToString(CultureInfo.InvariantCulture) };
}
