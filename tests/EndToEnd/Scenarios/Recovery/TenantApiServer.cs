// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using k8s;
using Raft.EndToEnd.Tests.Backups;
using Raft.EndToEnd.Tests.Environment;
using Raft.Processes;

namespace Raft.EndToEnd.Tests.Scenarios.Recovery;

/// <summary>
/// A kube-apiserver on this machine. It stores its objects in a RaftCluster, as a RaftUser that is limited to one prefix.
/// </summary>
internal sealed class TenantApiServer(KubernetesAccess kubernetes, string cluster, string name) : IAsyncDisposable
{
    private const string Token = "admin-token";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("raft-tenant-");
    private readonly List<ChildProcess> _processes = [];
    private readonly string _url = $"https://127.0.0.1:{FreePort.Take()}";

    public Kubernetes Client => field ??= new(new() { Host = _url, AccessToken = Token, SkipTlsVerify = true });

    public async Task StartAsync()
    {
        var user = new CustomResource(kubernetes, "RaftUser", name);
        await user.ApplyAsync($"clusterRef: {{name: {cluster}}}, permissions: [{{prefix: /{name}/, access: ReadWrite}}]");
        await user.WaitForConditionAsync("Ready");
        var secret = await kubernetes.Client.CoreV1.ReadNamespacedSecretAsync($"{name}-credentials", EndToEndEnvironment.Namespace);
        foreach (var (key, content) in secret.Data)
            await File.WriteAllBytesAsync(Inside(key), content);
        using (var key = RSA.Create(2048))
            await File.WriteAllTextAsync(Inside("accounts.key"), key.ExportRSAPrivateKeyPem());
        await File.WriteAllTextAsync(Inside("tokens.csv"), $"{Token},admin,1,system:masters");

        var scripts = Path.Combine(kubernetes.Repository, "operator/deploy/cluster/plain");
        var binaries = await Command.RunAsync(
            "bash", ["-c", "\"$0/install-kubernetes.sh\" --binaries >&2 && source \"$0/settings.sh\" && echo \"$binaries\"", scripts]);
        var port = FreePort.Take();
        var forward = Start("kubectl", "port-forward", $"--namespace={EndToEndEnvironment.Namespace}", $"pod/{cluster}-0", $"{port}:2379");
        await Until.TrueAsync("the port is forwarded", () => forward.Output.Contains("Forwarding", StringComparison.Ordinal));
        var server = Start(
            Path.Combine(binaries.Trim(), "kube-apiserver"), $"--etcd-servers=https://127.0.0.1:{port}",
            $"--etcd-cafile={Inside("ca.crt")}",
            $"--etcd-certfile={Inside("tls.crt")}", $"--etcd-keyfile={Inside("tls.key")}", $"--etcd-prefix=/{name}",
            "--etcd-compaction-interval=0", $"--secure-port={new Uri(_url).Port}", "--bind-address=127.0.0.1",
            $"--cert-dir={Inside("pki")}",
            "--service-cluster-ip-range=10.0.0.0/16", $"--token-auth-file={Inside("tokens.csv")}", "--service-account-issuer=test",
            $"--service-account-key-file={Inside("accounts.key")}", $"--service-account-signing-key-file={Inside("accounts.key")}");
        await Until.NoProblemAsync($"the API server {name} is ready", CustomResource.Timeout, async stop =>
        {
            Assert.False(server.HasExited, server.RecentOutput);
            await Client.CoreV1.ReadNamespaceAsync("default", cancellationToken: stop);
            return null;
        });
    }

    /// <summary>Starts kubectl for this API server. It runs until the server is disposed of.</summary>
    public ChildProcess StartKubectl(params string[] arguments) => Start(
        "kubectl",
        [
            "--kubeconfig=/dev/null", $"--server={_url}", $"--token={Token}", "--insecure-skip-tls-verify",
            $"--cache-dir={Inside("cache")}", .. arguments,
        ]);

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        foreach (var process in Enumerable.Reverse(_processes))
            await process.DisposeAsync();
        _folder.Delete(recursive: true);
        await kubernetes.KubectlAsync("delete", "raftuser", name, "--namespace", EndToEndEnvironment.Namespace, "--ignore-not-found");
    }

    private string Inside(string file) => Path.Combine(_folder.FullName, file);

    private ChildProcess Start(string program, params string[] arguments)
    {
        _processes.Add(ChildProcess.Start(program, arguments));
        return _processes[^1];
    }
}
