// SPDX-License-Identifier: Apache-2.0

using k8s.Models;

namespace KubeOps.KubernetesClient;

/// <summary>The API server's response to a list request.</summary>
internal sealed class ObjectList<TEntity>
{
    public V1ListMeta? Metadata { get; set; }

    public List<TEntity>? Items { get; set; }
}
