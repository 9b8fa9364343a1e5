// SPDX-License-Identifier: Apache-2.0

using System.Net;
using k8s;
using k8s.Autorest;
using k8s.Models;

namespace Raft.Operator.Plugin.Runtime;

/// <summary>Finds the pods of the operator that manages the caller's namespace.</summary>
internal static class OperatorPods
{
    public const string Selector = "app.kubernetes.io/name=raft-operator";

    /// <summary>Returns null if the caller may not list the pods of all namespaces.</summary>
    public static async Task<List<V1Pod>?> FindAsync(Invocation call)
    {
        try
        {
            var pods = await call.Api.Client.CoreV1.ListPodForAllNamespacesAsync(labelSelector: Selector, cancellationToken: call.Stop);
            return [.. pods.Items.Where(pod => (pod.GetLabel("raft.io/watched-namespace") ?? call.Api.Namespace) == call.Api.Namespace)];
        }
        catch (HttpOperationException error) when (error.Response.StatusCode == HttpStatusCode.Forbidden)
        {
            return null;
        }
    }

    public static bool IsReady(V1Pod pod) =>
        pod.DeletionTimestamp() is null && pod.Status?.Conditions?.Any(one => one is { Type: "Ready", Status: "True" }) == true;
}
