// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Net.Sockets;
using k8s;
using Microsoft.Extensions.DependencyInjection;
using Raft.Operator.Host.Options;

namespace Raft.Operator.Host.Tests;

/// <summary>Tests the operator's client against an unreachable API server, as happens when the server's node restarts.</summary>
public sealed class ApiServerConnectionTests : IDisposable
{
    private readonly TcpListener _apiServer = new(IPAddress.Loopback, 0);
    private readonly string _kubeconfig = Path.GetTempFileName();

    public ApiServerConnectionTests()
    {
        _apiServer.Start();
        File.WriteAllText(
            _kubeconfig,
            $$$"""
            apiVersion: v1
            kind: Config
            current-context: test
            contexts: [{name: test, context: {cluster: test, user: test}}]
            clusters: [{name: test, cluster: {server: "https://{{{_apiServer.LocalEndpoint}}}", insecure-skip-tls-verify: true}}]
            users: [{name: test, user: {token: test}}]
            """);
        Environment.SetEnvironmentVariable("KUBECONFIG", _kubeconfig);
    }

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        Environment.SetEnvironmentVariable("KUBECONFIG", null);
        File.Delete(_kubeconfig);
        _apiServer.Dispose();
    }

    /// <summary>Without a connect timeout, the attempt would block for two minutes until the kernel gives up.</summary>
    [Fact]
    public async Task A_connection_attempt_to_an_unresponsive_api_server_fails_within_seconds()
    {
        await using var application = OperatorHost.Build(new OperatorOptions());

        // The kernel completes the connection to the listening socket, but nothing answers the TLS handshake.
        var request = application.Services.GetRequiredService<IKubernetes>().CoreV1.ListNamespaceAsync(cancellationToken: Stop);
        var error = await Record.ExceptionAsync(() => request.WaitAsync(TimeSpan.FromSeconds(60), Stop));

        Assert.IsAssignableFrom<OperationCanceledException>(error);
    }
}
