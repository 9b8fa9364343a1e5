// SPDX-License-Identifier: Apache-2.0

using System.Net.Http.Json;
using System.Security.Cryptography;
using System.Text;
using k8s;
using k8s.Models;
using Raft.AgentApi;
using Raft.Operator.Planning.Agents;
using Raft.Operator.Plugin.Runtime;

namespace Raft.Operator.Plugin.Commands;

/// <summary>Fetches the values of a preview from its pod, so that they appear in no resource and no log.</summary>
internal sealed class PreviewValues
{
    private readonly string _token = RandomNumberGenerator.GetHexString(64);

    public string TokenHash => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(_token)));

    public async Task<List<PreviewedValues>?> FetchAsync(Invocation call, string job)
    {
        var pod = (await call.Api.Client.CoreV1.ListNamespacedPodAsync(
            call.Api.Namespace, labelSelector: $"{AgentNames.WorkloadLabel}={job}", cancellationToken: call.Stop)).Items
            .FirstOrDefault(one => one.Status?.Phase == "Running")
                ?? throw new PluginException($"the pod of Job {job} has ended; try again");
        using var forward = await PortForward.StartAsync(call.Api, pod.Name(), ValueReader.DefaultPort, call.Stop, call.Stop);
        using var handler = new SocketsHttpHandler { UseProxy = false };
        using var http = new HttpClient(handler) { DefaultRequestHeaders = { Authorization = new("Bearer", _token) } };
        return await http.GetFromJsonAsync<List<PreviewedValues>>(new Uri($"http://127.0.0.1:{forward.Port}/"), call.Stop);
    }
}
