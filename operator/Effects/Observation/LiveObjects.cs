// SPDX-License-Identifier: Apache-2.0

using System.Net;
using k8s;
using k8s.Autorest;
using k8s.Models;
using KubeOps.KubernetesClient;
using Raft.Operator.Planning;

namespace Raft.Operator.Effects.Observation;

/// <summary>Reads objects from the API server.</summary>
internal sealed class LiveObjects(IKubernetesClient kubernetes, KubernetesFeatureReader featureReader) : IObjectReader
{
    public async Task<IEnumerable<T>> ListAsync<T>(ClusterNames names, CancellationToken cancellationToken)
        where T : IKubernetesObject<V1ObjectMeta> =>
        await kubernetes.ListAsync<T>(names.Namespace, Labels.SelectorText(names), cancellationToken: cancellationToken).ConfigureAwait(false);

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
