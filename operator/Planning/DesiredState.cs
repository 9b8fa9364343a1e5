// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Objects;

namespace Raft.Operator.Planning;

/// <summary>The objects that a RaftCluster requires.</summary>
/// <remarks>The objects are built lazily, because building them can fail if the spec is invalid (see <see cref="Problems"/>).</remarks>
internal sealed class DesiredState(RaftCluster cluster)
{
    private readonly Dictionary<(string? Request, string Image), V1PodTemplateSpec> _templates = [];
    private readonly Lazy<V1ServiceAccount> _account = new(() => ObjectBuilder.ServiceAccount(cluster));
    private readonly Lazy<V1Service> _peers = new(() => ObjectBuilder.PeerService(cluster));
    private readonly Lazy<V1Service> _client = new(() => ObjectBuilder.ClientService(cluster));
    private readonly Lazy<ResourceQuantity> _storageSize = new(() => new(cluster.Spec.Storage.Size));
    private readonly Lazy<ClaimSettings> _claims = new(() => ClaimSettings.Of(cluster));
    private readonly Lazy<IReadOnlyList<string>> _problems = new(() => SpecValidator.Validate(cluster));

    public RaftCluster Cluster => cluster;

    public ClusterNames Names { get; } = ClusterNames.Of(cluster);

    public int Replicas => cluster.Spec.Replicas;

    public string Uid => cluster.Metadata.Uid;

    public ResourceQuantity StorageSize => _storageSize.Value;

    public ClaimSettings Claims => _claims.Value;

    /// <inheritdoc cref="SpecValidator.Validate"/>
    public IReadOnlyList<string> Problems => _problems.Value;

    /// <summary>The pod template, ignoring any restart request.</summary>
    public V1PodTemplateSpec Template => TemplateRestartedAt(null);

    public V1ServiceAccount ServiceAccount => _account.Value;

    public V1Service PeerService => _peers.Value;

    public V1Service ClientService => _client.Value;

    /// <param name="request">The latest request to restart all members; see <see cref="RestartRequest"/>.</param>
    /// <param name="image">The image, or null for the one in the spec.</param>
    public V1PodTemplateSpec TemplateRestartedAt(string? request, string? image = null)
    {
        var key = (request, image ?? ImageName.Of(cluster.Spec));
        return _templates.TryGetValue(key, out var template)
            ? template
            : _templates[key] = PodTemplateBuilder.Build(cluster, request, image);
    }

    public V1StatefulSet StatefulSet(int replicas, V1PodTemplateSpec template, ResourceQuantity claimSize) =>
        StatefulSetBuilder.Build(cluster, template, replicas, claimSize);

    public V1PodDisruptionBudget DisruptionBudget(int maxUnavailable, KubernetesFeatures features) =>
        ObjectBuilder.DisruptionBudget(cluster, maxUnavailable, features);
}
