// SPDX-License-Identifier: Apache-2.0

using System.Net.WebSockets;
using System.Text.Json;
using Grpc.Core;
using k8s;
using k8s.Autorest;
using k8s.Models;

namespace Raft.Operator.Plugin.Runtime;

/// <summary>A failure whose message names the cause and the remedy.</summary>
internal sealed class PluginException(string message) : Exception(message)
{
    public static string Describe(Exception error) => error switch
    {
        HttpOperationException { Response.StatusCode: System.Net.HttpStatusCode.Unauthorized } =>
            "the API server does not accept your credentials; log in again",
        HttpOperationException rejection => ReadMessage(rejection.Response.Content) ?? rejection.Message,
        HttpRequestException or TaskCanceledException or WebSocketException =>
            $"cannot reach the API server: {error.InnerException?.Message ?? error.Message}; check the context and the network",
        RpcException rejection => rejection.Status.Detail,
        _ => error.Message,
    };

    private static string? ReadMessage(string? body)
    {
        try
        {
            return KubernetesJson.Deserialize<V1Status>(body ?? "").Message;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
