// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using System.Net;
using Raft.Processes;

namespace Raft.ObjectStores;

/// <summary>The process of an object store, with its address and its data directory.</summary>
internal sealed class StoreProcess(IPAddress? address) : IAsyncDisposable
{
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(3);

    private ChildProcess? _process;

    public string Host { get; } = $"{address ?? IPAddress.Loopback}";

    public string Port { get; } = $"{FreePort.Take()}";

    public string Folder { get; } = Directory.CreateTempSubdirectory("raft-store-").FullName;

    public string Endpoint => $"http://{Host}:{Port}";

    public static string GetInstalled(string path) => ToolCache.GetPath($"object-stores/{path}", "tests/Shared/ObjectStores/install.sh");

    /// <summary>Starts the store and waits until it responds to a request.</summary>
    public async Task StartAsync(string program, string[] arguments, Dictionary<string, string>? environment = null, string readyPath = "")
    {
        _process = ChildProcess.Start(program, arguments, environment);
        using var http = new HttpClient { Timeout = StartTimeout };
        for (var waited = Stopwatch.StartNew(); !_process.HasExited && waited.Elapsed < StartTimeout; await Task.Delay(100))
        {
            try
            {
                using var response = await http.GetAsync(Endpoint + readyPath);
                if (readyPath.Length == 0 || response.IsSuccessStatusCode)
                    return;
            }
            catch (Exception exception) when (exception is HttpRequestException or OperationCanceledException)
            {
            }
        }

        await DisposeAsync();
        throw new InvalidOperationException($"{program} {string.Join(' ', arguments)} did not start:\n{_process.RecentOutput}");
    }

    public async ValueTask DisposeAsync()
    {
        if (_process is not null)
            await _process.DisposeAsync();
        Directory.Delete(Folder, recursive: true);
    }
}
