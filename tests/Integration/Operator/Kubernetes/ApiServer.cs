// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using System.Security.Cryptography;
using k8s;
using k8s.Models;

[assembly: AssemblyFixture(typeof(Raft.Operator.Host.Tests.Kubernetes.ApiServer))]
[assembly: Trait("Needs", "programs")]

namespace Raft.Operator.Host.Tests.Kubernetes;

/// <summary>
/// A real kube-apiserver without nodes or controllers. The operator chart is installed, so the operator has only the permissions that the
/// chart grants.
/// </summary>
public sealed class ApiServer : IAsyncLifetime
{
    /// <summary>Namespace in which the chart is installed.</summary>
    public const string OperatorNamespace = "raft-system";

    private const string AdminToken = "admin-token";
    private const string OperatorToken = "operator-token";
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(3);

    private readonly ServerProcesses _processes = new();

    /// <summary>The directory with kube-apiserver, or null for the current version.</summary>
    public string? Binaries { get; init; }

    /// <summary>The controllers of kube-controller-manager that run, separated by commas. If null, none does.</summary>
    public string? Controllers { get; init; }

    /// <summary>A client with all permissions.</summary>
    public IKubernetes Admin { get; private set; } = null!;

    /// <summary>The API server's port on 127.0.0.1.</summary>
    public int Port => _processes.Port;

    /// <summary>The flags for a store that is already running. If null, etcd is started.</summary>
    public string[]? StoreFlags { get; init; }

    /// <summary>A kubeconfig with all permissions.</summary>
    public string Kubeconfig => _processes.Kubeconfig;

    public async ValueTask InitializeAsync()
    {
        await StartAsync();
        await Helm.RunAsync(
            "upgrade", "--install", "raft-operator", Repository.Find("charts/raft-operator"), "--kubeconfig", Kubeconfig,
            "--namespace", OperatorNamespace, "--create-namespace");
        await Until.TrueAsync("the custom resources are served", StartTimeout, async () =>
            (await Admin.ApiextensionsV1.ListCustomResourceDefinitionAsync()).Items.All(definition =>
                definition.Status?.Conditions?.Any(condition => condition is { Type: "Established", Status: "True" }) == true));
    }

    /// <summary>Starts the API server without installing the chart.</summary>
    public async Task StartAsync()
    {
        var binaries = Binaries ?? Environment.GetEnvironmentVariable("RAFT_KUBERNETES_BIN") ?? await BuiltProgramsAsync();
        var apiServer = ServerProcesses.Find(
            "kube-apiserver", Path.Combine(binaries, "kube-apiserver"),
            "run operator/deploy/cluster/plain/install-kubernetes.sh, or set RAFT_KUBERNETES_BIN to the directory that contains it");
        var store = StoreFlags ?? [$"--etcd-servers={_processes.StartEtcd()}"];
        using (var key = RSA.Create(2048)) await File.WriteAllTextAsync(_processes.Inside("accounts.key"), key.ExportRSAPrivateKeyPem());
        await File.WriteAllTextAsync(
            _processes.Inside("tokens.csv"),
            $"""
            {AdminToken},admin,1,"system:masters"
            {OperatorToken},system:serviceaccount:{OperatorNamespace}:raft-operator,2,"system:serviceaccounts,system:authenticated"

            """);
        // Use static tokens and disable ServiceAccount admission, because no controller is running to issue service account tokens.
        _processes.Start(
            apiServer, [.. store, $"--secure-port={_processes.Port}", "--bind-address=127.0.0.1",
            $"--cert-dir={_processes.Inside("certificates")}", "--service-cluster-ip-range=10.0.0.0/16", "--authorization-mode=RBAC",
            $"--token-auth-file={_processes.Inside("tokens.csv")}", "--service-account-issuer=https://kubernetes.default.svc",
            $"--service-account-key-file={_processes.Inside("accounts.key")}", $"--service-account-signing-key-file={_processes.Inside("accounts.key")}",
            "--disable-admission-plugins=ServiceAccount", "--enable-admission-plugins=OwnerReferencesPermissionEnforcement"]);
        Admin = _processes.NewClient(AdminToken);
        await _processes.WriteKubeconfigAsync(AdminToken);
        await Until.TrueAsync("the API server is ready", StartTimeout, ReadyAsync);
        if (Controllers is not null)
        {
            _processes.Start(
                Path.Combine(binaries, "kube-controller-manager"),
                $"--kubeconfig={Kubeconfig}", $"--controllers={Controllers}", "--leader-elect=false", "--secure-port=0");
        }
    }

    /// <summary>Creates a client with the permissions that the chart grants to the operator.</summary>
    public IKubernetes NewOperatorClient(params DelegatingHandler[] handlers) => _processes.NewClient(OperatorToken, handlers);

    /// <summary>Creates a client with all permissions.</summary>
    public IKubernetes NewAdminClient(params DelegatingHandler[] handlers) => _processes.NewClient(AdminToken, handlers);

    /// <summary>Writes a kubeconfig with the permissions that the chart grants to the operator, and returns its path.</summary>
    public async Task<string> WriteOperatorKubeconfigAsync()
    {
        var file = _processes.Inside("operator.kubeconfig");
        await _processes.WriteKubeconfigAsync(OperatorToken, file);
        return file;
    }

    /// <summary>
    /// Allows the operator to keep its lease in the given namespace, so that operators in different tests do not compete for one lease.
    /// </summary>
    public async Task PermitLeasesAsync(string @namespace)
    {
        await Admin.RbacAuthorizationV1.CreateNamespacedRoleAsync(
            new V1Role
            {
                Metadata = new V1ObjectMeta { Name = "leases" },
                Rules = [new V1PolicyRule { ApiGroups = ["coordination.k8s.io"], Resources = ["leases"], Verbs = ["get", "create", "update"] }],
            },
            @namespace);
        await Admin.RbacAuthorizationV1.CreateNamespacedRoleBindingAsync(
            new V1RoleBinding
            {
                Metadata = new V1ObjectMeta { Name = "leases" },
                RoleRef = new V1RoleRef { ApiGroup = "rbac.authorization.k8s.io", Kind = "Role", Name = "leases" },
                Subjects = [new Rbacv1Subject { Kind = "ServiceAccount", Name = "raft-operator", NamespaceProperty = OperatorNamespace }],
            },
            @namespace);
    }

    /// <summary>Runs kubectl and returns its output. On failure, throws an exception that includes stderr.</summary>
    public Task<string> KubectlAsync(IEnumerable<string> arguments, string? input = null) =>
        Tool.RunAsync("kubectl", ["--kubeconfig", Kubeconfig, .. arguments], input);

    /// <summary>Creates a namespace for one test.</summary>
    public async Task<string> NewNamespaceAsync()
    {
        var created = await Admin.CoreV1.CreateNamespaceAsync(new V1Namespace { Metadata = new V1ObjectMeta { GenerateName = "test-" } });
        return created.Metadata.Name;
    }

    /// <summary>
    /// Kills and restarts the API server. All tests share the server, so call this method only from a test that runs alone.
    /// </summary>
    public async Task RestartAsync()
    {
        await _processes.RestartLastAsync();
        await Until.TrueAsync("the API server is ready", StartTimeout, ReadyAsync);
    }

    /// <summary>Writes the service account files that the kubelet would mount into the operator's pod.</summary>
    public void WriteServiceAccount(string directory)
    {
        File.WriteAllText(Path.Combine(directory, "token"), OperatorToken);
        File.WriteAllText(Path.Combine(directory, "namespace"), OperatorNamespace);
        File.Copy(_processes.Inside("certificates/apiserver.crt"), Path.Combine(directory, "ca.crt"));
    }

    public async ValueTask DisposeAsync()
    {
        Admin?.Dispose();
        await _processes.DisposeAsync();
    }

    private async Task<bool> ReadyAsync()
    {
        await _processes.VerifyRunningAsync();
        try
        {
            // The default RBAC roles are created shortly after startup. The server is not usable until they exist.
            await Admin.CoreV1.ReadNamespaceAsync("default");
            await Admin.RbacAuthorizationV1.ReadClusterRoleAsync("cluster-admin");
            return true;
        }
        catch (Exception notYet) when (notYet is HttpRequestException or TaskCanceledException or k8s.Autorest.HttpOperationException)
        {
            return false;
        }
    }

    /// <summary>Reads the location of the Kubernetes binaries from <c>settings.sh</c>.</summary>
    private static async Task<string> BuiltProgramsAsync()
    {
        var start = new ProcessStartInfo("bash") { RedirectStandardOutput = true };
        foreach (var argument in (string[])["-c", "source \"$0\" && echo \"$binaries\"", Repository.Find("operator/deploy/cluster/plain/settings.sh")])
            start.ArgumentList.Add(argument);
        using var shell = Process.Start(start)!;
        var folder = await shell.StandardOutput.ReadToEndAsync();
        await shell.WaitForExitAsync();
        return folder.Trim();
    }
}
