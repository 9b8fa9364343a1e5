// SPDX-License-Identifier: Apache-2.0

using System.Text.Json;
using k8s;
using k8s.Models;
using KubeOps.KubernetesClient;

namespace Raft.Operator.Effects;

internal static class AnnotationPatch
{
    /// <summary>Sets or removes an annotation. Fails if the object has been recreated, because the UID is immutable.</summary>
    public static Task SetAsync<T>(IKubernetesClient kubernetes, T target, string key, string? value, CancellationToken cancellationToken)
        where T : IKubernetesObject<V1ObjectMeta>
    {
        var metadata = new { uid = target.Uid(), annotations = new Dictionary<string, string?> { [key] = value } };
        return kubernetes.PatchAsync<T>(
            new V1Patch(JsonSerializer.Serialize(new { metadata }), V1Patch.PatchType.MergePatch), target.Name(), target.Namespace(),
            cancellationToken: cancellationToken);
    }
}
