// SPDX-License-Identifier: Apache-2.0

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
        HttpOperationException rejection when ReadMessage(rejection.Response.Content) is { } message => message,

        // kubectl proxy reports its own failures as plain text.
        HttpOperationException { Response: { StatusCode: >= System.Net.HttpStatusCode.InternalServerError } failure } =>
            $"cannot reach the API server: {failure.Content?.Trim()}; check the context, your login and the network",
        HttpRequestException or TaskCanceledException =>
            $"cannot reach the API server: {error.InnerException?.Message ?? error.Message}; check the context and the network",
        RpcException { Status.Detail: "" } silent => $"the request has failed with {silent.StatusCode}; check `kubectl raft status`",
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
