// SPDX-License-Identifier: Apache-2.0

using System.Net;
using k8s;
using k8s.Autorest;

namespace Raft.Operator.Effects;

internal static class NodeReadiness
{
    /// <summary>Returns whether a node is missing or not ready, or null if the operator lacks permission to read nodes.</summary>
    public static async Task<bool?> IsLostAsync(IKubernetes kubernetes, string name, CancellationToken cancellationToken)
    {
        try
        {
            var node = await kubernetes.CoreV1.ReadNodeAsync(name, cancellationToken: cancellationToken).ConfigureAwait(false);
            return node.Status?.Conditions?.FirstOrDefault(condition => condition.Type == "Ready")?.Status != "True";
        }
        catch (HttpOperationException error) when (error.Response.StatusCode == HttpStatusCode.NotFound)
        {
            return true;
        }
        catch (HttpOperationException error) when (error.Response.StatusCode == HttpStatusCode.Forbidden)
        {
            return null;
        }
    }
}
