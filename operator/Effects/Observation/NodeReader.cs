// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;
using System.Net;
using k8s;
using k8s.Autorest;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Extensions.Caching;
using Raft.Operator.Planning;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Effects.Observation;

/// <summary>Shares one list of the nodes among all clusters. A watch would deliver every change of their large status.</summary>
internal sealed class NodeReader(IKubernetes kubernetes, TimeProvider time) : IDisposable
{
    private static readonly TimeSpan AgeMax = TimeSpan.FromMinutes(10);

    /// <summary>The age limit if a member runs on a node that is not listed, or waits for a free one.</summary>
    private static readonly TimeSpan UrgentAgeMax = TimeSpan.FromSeconds(30);

    private readonly ObjectSource<V1Node> _source = new(kubernetes, new ObjectScope(Namespace: null)) { Trim = node => node.Status = null };
    private readonly SemaphoreSlim _listing = new(1, 1);
    private ImmutableArray<NodeView> _nodes = [];
    private DateTimeOffset _listedAt;

    public Task<ImmutableArray<NodeView>> ReadAsync(RaftCluster cluster, IEnumerable<PodView> pods, CancellationToken cancellationToken) =>
        ReadAsync(
            RecordedProgress.Of(cluster) is { HasMoveBegun: true } or { AwaitsFreeNode: true }
                || pods.Any(pod => pod.Node is { } name && _nodes.All(node => node.Name != name)),
            cancellationToken);

    public async Task<ImmutableArray<NodeView>> ReadAsync(bool isUrgent, CancellationToken cancellationToken)
    {
        await _listing.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            if (time.GetUtcNow() - _listedAt >= (isUrgent ? UrgentAgeMax : AgeMax))
            {
                _listedAt = time.GetUtcNow();
                var (nodes, _) = await _source.ListAsync(cancellationToken).ConfigureAwait(false);
                _nodes = [.. nodes.Select(ToView)];
            }
        }
        catch (HttpOperationException error) when (error.Response.StatusCode == HttpStatusCode.Forbidden)
        {
            // Without this permission, the zones are unknown.
        }
        finally
        {
            _listing.Release();
        }

        return _nodes;
    }

    public void Dispose() => _listing.Dispose();

    private static NodeView ToView(V1Node node) =>
        new(node.Name(), node.Metadata.EnsureLabels(), node.Spec?.Taints ?? []) { ProviderId = node.Spec?.ProviderID };
}
