// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Net.Sockets;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Logging;
using Raft.Operator.Host.Tests.Kubernetes;

namespace Raft.Operator.Host.Tests;

/// <summary>Runs the plugin with the kubeconfig settings that a client library ignores or gets wrong.</summary>
public sealed class KubeconfigTests(ApiServer server) : IAsyncLifetime
{
    /// <summary>The answer of the API server to a port forward that it has accepted, because the pod has no node.</summary>
    private const string Forwarded = "does not have a host assigned";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("raft-kubeconfig-");
    private readonly TcpListener _proxy = new(IPAddress.Loopback, 0);
    private string _namespace = "";
    private string _token = "";

    private string Direct => $"server: 'https://127.0.0.1:{server.Port}'";

    public async ValueTask InitializeAsync()
    {
        _namespace = await server.NewNamespaceAsync();
        await new Clusters(server, _namespace).CreateAsync("sample", spec => (spec.Replicas, spec.Tls.Enabled) = (1, false));
        await KubectlAsync("run sample-0 --image=none");
        await KubectlAsync("""patch pod sample-0 --subresource=status --patch={"status":{"phase":"Running"}}""");
        await KubectlAsync("create serviceaccount caller");
        await KubectlAsync($"create clusterrolebinding {_namespace} --clusterrole=cluster-admin --serviceaccount={_namespace}:caller");
        _token = (await KubectlAsync("create token caller")).Trim();
        server.WriteServiceAccount(_folder.FullName);
        _proxy.Start();
        _ = ServeProxyAsync();
    }

    public async ValueTask DisposeAsync()
    {
        _proxy.Dispose();
        _folder.Delete(recursive: true);
        await new Clusters(server, _namespace).DeleteAsync("sample");
    }

    [Theory]
    [InlineData(", as: reader, as-groups: [readers]", "")]
    [InlineData("", "--as reader --as-group readers")]
    public async Task An_impersonated_user_has_only_its_own_permissions(string setting, string flags)
    {
        await KubectlAsync("create role read --verb=get,list --resource=raftclusters,pods");
        await KubectlAsync("create rolebinding read --role=read --group=readers");
        var user = $"token: {_token}{setting}";

        Assert.Contains("\"reader\" cannot patch resource \"raftclusters\"", await RunAsync(Direct, user, $"restart --yes {flags}"));
        Assert.Matches("\"reader\" cannot .*pods/portforward", await RunAsync(Direct, user, $"put key value {flags}"));
    }

    [Fact]
    public async Task Connects_through_a_proxy() =>
        Assert.Contains(Forwarded, await RunAsync(Proxied("127.0.0.1"), $"token: {_token}"));

    [Fact]
    public async Task Verifies_the_TLS_server_name()
    {
        Assert.Contains("certificate is valid for", await RunAsync(Proxied("127.0.0.2"), $"token: {_token}"));
        Assert.Contains(Forwarded, await RunAsync($"{Proxied("127.0.0.2")}, tls-server-name: kubernetes.default", $"token: {_token}"));
    }

    [Fact]
    public async Task Reads_a_token_file()
    {
        await File.WriteAllTextAsync($"{_folder}/own", _token);

        Assert.Contains(Forwarded, await RunAsync(Direct, "tokenFile: own"));
    }

    [Fact]
    public async Task Passes_quoted_arguments_to_a_credential_plugin_and_shows_its_prompt()
    {
        const string Version = "client.authentication.k8s.io/v1";
        await File.WriteAllTextAsync(
            $"{_folder}/my login", $$"""{"apiVersion": "{{Version}}", "kind": "ExecCredential", "status": {"token": "{{_token}}"} }""");
        var script = $"echo please log in >&2; cat \"{_folder}/my login\"";

        var errors = await RunAsync(Direct, $"exec: {{apiVersion: {Version}, interactiveMode: Never, command: sh, args: [-c, '{script}']}}");

        Assert.Matches($"(?s)please log in.*{Forwarded}", errors);
    }

    [Fact]
    public async Task Refreshes_an_OIDC_token()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders();
        await using var issuer = builder.Build();
        issuer.MapGet("/.well-known/openid-configuration", () => new { token_endpoint = $"{issuer.Urls.Single()}/token" });
        issuer.MapPost("/token", () => new { access_token = "unused", token_type = "Bearer", id_token = _token });
        await issuer.StartAsync();
        var settings = $"idp-issuer-url: '{issuer.Urls.Single()}', client-id: test, refresh-token: old";

        Assert.Contains(Forwarded, await RunAsync(Direct, $"auth-provider: {{name: oidc, config: {{{settings}}}}}"));
    }

    /// <summary>Nothing listens on this port, so only the proxy leads to the API server.</summary>
    private string Proxied(string host) => $"server: 'https://{host}:{Processes.FreePort.Take()}', proxy-url: 'http://{_proxy.LocalEndpoint}'";

    private Task<string> KubectlAsync(string command) => server.KubectlAsync(["-n", _namespace, .. command.Split(' ')]);

    private async Task<string> RunAsync(string cluster, string user, string command = "get key")
    {
        await File.WriteAllTextAsync($"{_folder}/config", $$"""
            current-context: test
            contexts: [{name: test, context: {cluster: test, user: test, namespace: {{_namespace}} } }]
            clusters: [{name: test, cluster: { {{cluster}}, certificate-authority: ca.crt} }]
            users: [{name: test, user: { {{user}} } }]
            """);
        return (await PluginProcess.RunAsync($"{_folder}/config", command)).Errors;
    }

    /// <summary>Answers each CONNECT request with a tunnel to the API server.</summary>
    private async Task ServeProxyAsync()
    {
        while (true)
            _ = TunnelAsync(await _proxy.AcceptTcpClientAsync());

        async Task TunnelAsync(TcpClient accepted)
        {
            using var target = new TcpClient();
            using var reader = new StreamReader(accepted.GetStream());
            while (await reader.ReadLineAsync() is [_, ..])
            {
            }

            await target.ConnectAsync(IPAddress.Loopback, server.Port);
            await reader.BaseStream.WriteAsync(Encoding.ASCII.GetBytes("HTTP/1.1 200 OK\r\n\r\n"));
            await Task.WhenAny(reader.BaseStream.CopyToAsync(target.GetStream()), target.GetStream().CopyToAsync(reader.BaseStream));
        }
    }
}
