// SPDX-License-Identifier: Apache-2.0

using System.Net;
using k8s;
using k8s.Autorest;

[assembly: AssemblyFixture(typeof(Raft.Operator.Host.Tests.Kubernetes.CustomResourceServer))]

namespace Raft.Operator.Host.Tests.Kubernetes;

/// <summary>
/// An API server that serves only custom resources and validates them as a current Kubernetes version does. The CRDs are
/// preinstalled.
/// </summary>
public sealed class CustomResourceServer : IAsyncLifetime
{
    private const string Definitions = "crds";
    private static readonly string Folder = Path.Combine(Tool.Cache, "crd-server");
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(3);

    private readonly ServerProcesses _processes = new();
    private k8s.Kubernetes _client = null!;

    public IKubernetes Client => _client;

    public async ValueTask InitializeAsync()
    {
        if (IsSkipped())
            return;
        var program = ServerProcesses.Find(
            "crd-server", Path.Combine(Folder, "crd-server"), "run tests/Integration/Operator/crd-server/build.sh");
        var etcd = _processes.StartEtcd();
        _processes.Start(
            program, $"-listen=127.0.0.1:{_processes.Port}", $"-etcd={etcd}", $"-certificates={_processes.Inside("certificates")}");
        _client = _processes.NewClient("ignored");
        await _processes.WriteKubeconfigAsync("ignored");
        await Until.TrueAsync("the API server for custom resources is ready", StartTimeout, ReadyAsync);
        await KubectlAsync(["apply", "--server-side", "-f", Repository.Find(Definitions)]);
        await KubectlAsync(["wait", "--for=condition=Established", "--timeout=60s", "-f", Repository.Find(Definitions)]);
    }

    /// <summary>Skips the current test if the server does not compile with the latest libraries in Debian unstable.</summary>
    public void SkipIfUnavailable()
    {
        if (IsSkipped())
            Assert.Skip(File.ReadAllText(Path.Combine(Folder, "skip")));
    }

    /// <summary>Runs kubectl and returns its output. On failure, throws an exception that includes stderr.</summary>
    public Task<string> KubectlAsync(IEnumerable<string> arguments, string? input = null) =>
        Tool.RunAsync("kubectl", ["--kubeconfig", _processes.Kubeconfig, .. arguments], input);

    public async ValueTask DisposeAsync()
    {
        _client?.Dispose();
        await _processes.DisposeAsync();
    }

    private static bool IsSkipped() => File.Exists(Path.Combine(Folder, "skip"));

    private async Task<bool> ReadyAsync()
    {
        await _processes.VerifyRunningAsync();
        try
        {
            await _client.ApiextensionsV1.ListCustomResourceDefinitionAsync();
            return true;
        }
        catch (Exception notYet) when (notYet is HttpRequestException or HttpOperationException { Response.StatusCode: not HttpStatusCode.NotFound })
        {
            return false;
        }
    }
}
