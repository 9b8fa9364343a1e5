// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Raft.Operator.Host.Tests.Kubernetes;

namespace Raft.Operator.Host.Tests.Scale;

/// <summary>Runs the operator in a separate process, so that its memory use and API requests can be measured.</summary>
internal sealed class OperatorProcess : IAsyncDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("raft-operator-");
    private readonly HttpClient _http;
    private readonly Process _process;

    private readonly int _apiServerPort;

    private OperatorProcess(string kubeconfig, int apiServerPort, string @namespace)
    {
        _apiServerPort = apiServerPort;
        using (var listener = new TcpListener(IPAddress.Loopback, 0))
        {
            listener.Start();
            _http = new HttpClient { BaseAddress = new Uri($"http://{listener.LocalEndpoint}") };
        }

        var start = new ProcessStartInfo("/bin/sh") { WorkingDirectory = _folder.FullName, Environment = { ["KUBECONFIG"] = kubeconfig } };
        foreach (var argument in (string[])
            [
                "-c", "exec \"$0\" \"$@\" > operator.log 2>&1", Path.Combine(AppContext.BaseDirectory, "Raft.Operator.Host"),
                "--namespace", @namespace, "--lease-namespace", @namespace, "--listen", _http.BaseAddress.ToString(),
                "--log-level", "warning",
            ])
        {
            start.ArgumentList.Add(argument);
        }

        _process = Process.Start(start)!;
    }

    public string Log => File.ReadAllText(Path.Combine(_folder.FullName, "operator.log"));

    /// <summary>Resident memory in MiB.</summary>
    public double Memory
    {
        get
        {
            _process.Refresh();
            return _process.WorkingSet64 / 1024.0 / 1024;
        }
    }

    public TimeSpan ProcessorTime
    {
        get
        {
            _process.Refresh();
            return _process.TotalProcessorTime;
        }
    }

    public static async Task<OperatorProcess> StartAsync(ApiServer server, string @namespace)
    {
        await server.PermitLeasesAsync(@namespace);
        var process = new OperatorProcess(await server.WriteOperatorKubeconfigAsync(), server.Port, @namespace);
        await Until.TrueAsync("the operator is ready", process.IsReadyAsync);
        return process;
    }

    /// <summary>Returns the number of API requests since the operator started.</summary>
    public async Task<double> CountRequestsAsync()
    {
        var metrics = await _http.GetStringAsync(new Uri("/metrics", UriKind.Relative));
        return metrics.Split('\n')
            .Where(line => line.StartsWith("http_client_request_duration_seconds_count{", StringComparison.Ordinal)
                && line.Contains($"server_port=\"{_apiServerPort}\"", StringComparison.Ordinal))
            .Sum(line => double.Parse(line.Split("} ")[1].Split(' ')[0], CultureInfo.InvariantCulture));
    }

    public async ValueTask DisposeAsync()
    {
        if (!_process.HasExited)
            _process.Kill();
        await _process.WaitForExitAsync();
        _process.Dispose();
        _http.Dispose();
        _folder.Delete(recursive: true);
    }

    private async Task<bool> IsReadyAsync()
    {
        if (_process.HasExited)
            throw new InvalidOperationException($"the operator exited:\n{Log}");
        try
        {
            return (await _http.GetAsync(new Uri("/readyz", UriKind.Relative))).IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }
}
