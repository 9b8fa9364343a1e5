// SPDX-License-Identifier: Apache-2.0

using System.Net;
using k8s;
using k8s.Autorest;
using k8s.Models;
using KubeOps.KubernetesClient;
using Raft.Operator.Api;
using Raft.Operator.Planning;

namespace Raft.Operator.Effects.Observation;

/// <summary>Reads objects from the API server.</summary>
internal sealed class LiveObjects(IKubernetesClient kubernetes, KubernetesFeatureReader featureReader) : IObjectReader
{
    /// <remarks>
    /// Reads the objects by name. To serve a consistent list with a label selector, the API server would scan the whole namespace, so the
    /// total cost would grow quadratically with the number of clusters.
    /// </remarks>
    public async Task<IEnumerable<T>> ListAsync<T>(ClusterNames names, Func<int, string> getName, CancellationToken cancellationToken)
        where T : IKubernetesObject<V1ObjectMeta>
    {
        var objects = await Task.WhenAll(Enumerable.Range(0, RaftClusterSpec.ReplicasMax)
            .Select(ordinal => GetAsync<T>(names, getName(ordinal), cancellationToken))).ConfigureAwait(false);
        // If the highest supported ordinal is in use, a user may have scaled the StatefulSet even further, so fall back to a list request.
        if (objects[^1] is not null)
        {
            return await kubernetes.ListAsync<T>(names.Namespace, Labels.SelectorText(names), cancellationToken: cancellationToken)
                .ConfigureAwait(false);
        }

        var selector = Labels.Selector(names);
        return objects.OfType<T>().Where(found => selector.All(label => found.GetLabel(label.Key) == label.Value));
    }

    public async Task<T?> GetAsync<T>(ClusterNames names, string name, CancellationToken cancellationToken)
        where T : IKubernetesObject<V1ObjectMeta>
    {
        if (typeof(T) != typeof(V1PodDisruptionBudget))
            return await kubernetes.GetAsync<T>(name, names.Namespace, cancellationToken).ConfigureAwait(false);
        // Use the untyped API, because the typed client supports only policy/v1, which requires Kubernetes 1.21.
        var features = await featureReader.ReadAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            return await kubernetes.ApiClient.CustomObjects.GetNamespacedCustomObjectAsync<T>(
                "policy", features.PolicyV1 ? "v1" : "v1beta1", names.Namespace, "poddisruptionbudgets", name, cancellationToken)
                .ConfigureAwait(false);
        }
        catch (HttpOperationException error) when (error.Response.StatusCode == HttpStatusCode.NotFound)
        {
            return default;
        }
    }
}
