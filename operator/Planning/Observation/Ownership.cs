// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;
using System.Reflection;
using k8s;
using k8s.Models;
using Raft.Operator.Api;

namespace Raft.Operator.Planning.Observation;

/// <summary>
/// Describes who owns an existing object. Owners are compared by UID, because an earlier cluster may have had the same name. The operator
/// uses and modifies only objects that the cluster owns; otherwise, permission to create a RaftCluster would grant access to any object
/// with a matching name.
/// </summary>
/// <param name="ApiVersion">API version with which the object was read, if it is known.</param>
/// <param name="ResourceVersion">The resource version, used as a precondition when the object is adopted.</param>
/// <param name="Owners">All owner references of the object. At most one of them is its controller.</param>
/// <param name="AdoptBy">Value of the <see cref="Labels.AdoptBy"/> annotation.</param>
/// <param name="Terminating">Whether the object is being deleted.</param>
internal sealed record Ownership(
    string? ApiVersion, string Kind, string Name, string? Uid, string? ResourceVersion, ImmutableArray<V1OwnerReference> Owners,
    string? AdoptBy, bool Terminating)
{
    /// <summary>The owner that manages the object, or null if there is none.</summary>
    public V1OwnerReference? Controller => Owners.FirstOrDefault(owner => owner.Controller == true);

    /// <summary>The reason the object is unsuitable for adoption, or null if no problem is known.</summary>
    public string? Problem { get; init; }

    /// <inheritdoc cref="Labels.FindCreator"/>
    public string? CreatedFor { get; init; }

    public static Ownership Of(IKubernetesObject<V1ObjectMeta> target) => new(
        target.ApiVersion, target.GetType().GetCustomAttribute<KubernetesEntityAttribute>()!.Kind, target.Metadata.Name, target.Metadata.Uid,
        target.Metadata.ResourceVersion, [.. target.Metadata.OwnerReferences ?? []], target.GetAnnotation(Labels.AdoptBy),
        target.Metadata.DeletionTimestamp is not null)
    {
        CreatedFor = Labels.FindCreator(target),
    };

    public bool IsOwnedBy(RaftCluster cluster) => Controller?.Uid == cluster.Metadata.Uid;

    /// <summary>Whether the object belongs to a deleted cluster with the same name and is awaiting garbage collection.</summary>
    public bool IsLeftoverOf(RaftCluster cluster) =>
        Controller is { Kind: RaftCluster.KindName } owner && owner.Name == cluster.Metadata.Name && owner.Uid != cluster.Metadata.Uid;

    /// <summary>
    /// Whether the object is usable, and either is annotated for adoption by this cluster, or was created for a cluster with this name and
    /// has lost its owners, as in a restored namespace.
    /// </summary>
    public bool CanBeAdoptedBy(RaftCluster cluster) =>
        Problem is null && Controller is null && (AdoptBy ?? (Owners.IsEmpty ? CreatedFor : null)) == cluster.Metadata.Name;
}
