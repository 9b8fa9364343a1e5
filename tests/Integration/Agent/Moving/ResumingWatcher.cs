// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using System.Text.Json.Nodes;

namespace Raft.Agent.Tests.Moving;

/// <summary>
/// Caches the names of a resource's objects as client-go does, and thus a kubelet. It resumes its watch at the last version that it has
/// seen, and lists again only if the API server rejects that version.
/// </summary>
internal sealed class ResumingWatcher : IAsyncDisposable
{
    private readonly HttpClient _http;
    private readonly string _path;
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _running;
    private volatile ConcurrentDictionary<string, bool> _names = [];
    private string? _version;
    private int _lists;
    private int _watches;

    public ResumingWatcher(HttpClient http, string path)
    {
        (_http, _path) = (http, path);
        _running = RunAsync();
    }

    public int Lists => Volatile.Read(ref _lists);

    /// <summary>The number of watches that the API server has accepted.</summary>
    public int Watches => Volatile.Read(ref _watches);

    public bool Has(string name) => _names.ContainsKey(name);

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running;
        _stop.Dispose();
    }

    private async Task RunAsync()
    {
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                await (_version is null ? ListAsync() : WatchAsync());
            }
            catch (Exception error) when (error is HttpRequestException or IOException or OperationCanceledException)
            {
                await Task.Delay(100); // the API server is restarting
            }
        }
    }

    private async Task ListAsync()
    {
        var list = JsonNode.Parse(await _http.GetStringAsync(_path, _stop.Token))!;
        _names = new(list["items"]!.AsArray().ToDictionary(item => (string)item!["metadata"]!["name"]!, _ => true));
        _version = (string)list["metadata"]!["resourceVersion"]!;
        Interlocked.Increment(ref _lists);
    }

    private async Task WatchAsync()
    {
        using var events = new StreamReader(await _http.GetStreamAsync($"{_path}?watch=true&resourceVersion={_version}", _stop.Token));
        Interlocked.Increment(ref _watches);
        while (await events.ReadLineAsync(_stop.Token) is { } line)
        {
            var change = JsonNode.Parse(line)!;
            if ((string?)change["type"] == "ERROR")
            {
                _version = null;
                return;
            }

            var metadata = change["object"]!["metadata"]!;
            _names[(string)metadata["name"]!] = true;
            _version = (string)metadata["resourceVersion"]!;
        }
    }
}
