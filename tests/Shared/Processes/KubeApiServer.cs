// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using System.Text;

namespace Raft.Processes;

/// <summary>A real kube-apiserver on a cluster under test, without controllers and nodes.</summary>
public sealed class KubeApiServer : IAsyncDisposable
{
    private readonly string _program;
    private readonly string[] _arguments;
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("raft-apiserver-");
    private readonly HttpClient _http;
    private readonly CancellationToken _stop;
    private ChildProcess? _process;

    public KubeApiServer(string program, IEnumerable<string> storeUrls, CancellationToken stop, params string[] options)
    {
        var (port, token, folder) = (FreePort.Take(), RandomNumberGenerator.GetHexString(32), _folder.FullName);
        using (var key = RSA.Create(2048))
            File.WriteAllText($"{folder}/accounts.key", key.ExportRSAPrivateKeyPem());
        File.WriteAllText($"{folder}/tokens.csv", $"{token},admin,1,system:masters\n");
        (_program, _stop) = (program, stop);
        StoreFlags = [$"--etcd-servers={string.Join(',', storeUrls)}"];
        _arguments =
        [
            $"--secure-port={port}", "--bind-address=127.0.0.1", $"--cert-dir={folder}", "--service-cluster-ip-range=10.0.0.0/16",
            $"--token-auth-file={folder}/tokens.csv", "--service-account-issuer=https://kubernetes.default.svc",
            $"--service-account-key-file={folder}/accounts.key", $"--service-account-signing-key-file={folder}/accounts.key",
            "--disable-admission-plugins=ServiceAccount,NamespaceLifecycle,PodSecurity", .. options,
        ];

        // The server creates its certificate when it starts.
        var handler = new SocketsHttpHandler { UseProxy = false };
        handler.SslOptions.RemoteCertificateValidationCallback = (_, certificate, _, _) =>
            File.ReadAllText($"{folder}/apiserver.crt").ReplaceLineEndings("")
                .Contains(Convert.ToBase64String(certificate!.GetRawCertData()), StringComparison.Ordinal);
        _http = new(handler) { BaseAddress = new($"https://127.0.0.1:{port}") };
        _http.DefaultRequestHeaders.Authorization = new("Bearer", token);
    }

    /// <summary>A client with all permissions.</summary>
    public HttpClient Http => _http;

    /// <summary>The flags that select the store at the next start.</summary>
    public IReadOnlyList<string> StoreFlags { get; set; }

    public bool IsRunning => _process is { HasExited: false };

    /// <summary>Returns the path of the program that the test scripts have installed.</summary>
    public static async Task<string> FindAsync(string repository)
    {
        var settings = Path.Combine(repository, "operator/deploy/cluster/plain/settings.sh");
        await using var shell = ChildProcess.Start("bash", ["-c", """source "$0" && echo "$binaries/kube-apiserver" """, settings]);
        return await shell.WaitForExitAsync() == 0 ? shell.Output.Trim() : throw new InvalidOperationException(shell.Output);
    }

    /// <summary>Starts or restarts the server, and waits until it is ready and has cached all pods.</summary>
    public async Task StartAsync()
    {
        if (_process is not null)
            await _process.DisposeAsync();
        _process = ChildProcess.Start(_program, [.. StoreFlags, .. _arguments]);
        while (!await RespondsAsync("/readyz") || !await RespondsAsync("/api/v1/namespaces/default/pods?resourceVersion=0"))
        {
            if (_process.HasExited)
                throw new InvalidOperationException($"kube-apiserver has exited:\n{_process.RecentOutput}");
            await Task.Delay(TimeSpan.FromMilliseconds(200), _stop);
        }
    }

    public Task StopAsync() => _process!.KillAsync();

    /// <exception cref="HttpRequestException">The request has failed.</exception>
    public async Task SendAsync(HttpMethod method, string path, string json)
    {
        var type = method == HttpMethod.Patch ? "application/merge-patch+json" : "application/json";
        using var request = new HttpRequestMessage(method, path) { Content = new StringContent(json, Encoding.UTF8, type) };
        using var response = await _http.SendAsync(request, _stop);
        if (!response.IsSuccessStatusCode)
            throw new HttpRequestException($"{method} {path}: {await response.Content.ReadAsStringAsync(_stop)}");
    }

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        if (_process is not null)
            await _process.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    private async Task<bool> RespondsAsync(string path)
    {
        try
        {
            using var response = await _http.GetAsync(new Uri(path, UriKind.Relative), _stop);
            return response.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }
}
