// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Raft.Processes;

namespace Raft.Agent.Tests.Moving;

/// <summary>
/// A tenant: a real API server with its own prefix, a client that keeps creating ConfigMaps and Events, and a watcher for each of the
/// two. The API server serves watches of ConfigMaps from its cache, and those of Events from the store.
/// </summary>
internal sealed class ControlPlane(string name, KubeApiServer server) : IAsyncDisposable
{
    private const string Maps = "/api/v1/namespaces/default/configmaps";
    private const string Events = "/api/v1/namespaces/default/events";

    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentQueue<(string Path, string Name)> _acknowledged = [];
    private readonly Dictionary<string, ResumingWatcher> _watchers = [];
    private Task _writing = Task.CompletedTask;

    public string Prefix => $"/{name}/";

    public KubeApiServer Server => server;

    /// <summary>The watchers of ConfigMaps and of Events.</summary>
    public IReadOnlyList<ResumingWatcher> Watchers => [_watchers[Maps], _watchers[Events]];

    public static async Task<ControlPlane> StartAsync(string name, LocalCluster store)
    {
        var server = new KubeApiServer(
            await KubeApiServer.FindAsync(Repository.Root), [store.Endpoints], TestContext.Current.CancellationToken,
            $"--etcd-prefix=/{name}", "--etcd-compaction-interval=0");
        var plane = new ControlPlane(name, server);
        try
        {
            await plane.StartClientsAsync();
            return plane;
        }
        catch
        {
            await plane.DisposeAsync();
            throw;
        }
    }

    public Task RestartOnAsync(LocalCluster store, params string[] flags)
    {
        server.StoreFlags = [$"--etcd-servers={store.Endpoints}", .. flags];
        return server.StartAsync();
    }

    /// <summary>Waits for further writes, and returns all that have been acknowledged.</summary>
    public async Task<List<(string Path, string Name)>> WaitForWritesAsync()
    {
        var expected = _acknowledged.Count + 10;
        await Until.TrueAsync("more writes are acknowledged", () => _acknowledged.Count >= expected);
        return [.. _acknowledged];
    }

    /// <summary>Checks that the API server and both watchers have every acknowledged write, including some new ones.</summary>
    public async Task AssertConvergesAsync()
    {
        var writes = await WaitForWritesAsync();
        foreach (var path in _watchers.Keys)
        {
            var list = await server.Http.GetFromJsonAsync<JsonNode>(path);
            var stored = list!["items"]!.AsArray().Select(item => (string)item!["metadata"]!["name"]!);
            Assert.Empty(writes.Where(write => write.Path == path).Select(write => write.Name).Except(stored));
        }

        await Until.TrueAsync("the watchers have all writes", () => writes.TrueForAll(write => _watchers[write.Path].Has(write.Name)));
    }

    /// <summary>Checks that new watchers get new writes, and that the old ones miss them although their watches are accepted.</summary>
    public async Task AssertWatchersMissWritesAsync()
    {
        foreach (var (path, old) in _watchers)
        {
            await Until.TrueAsync("the watcher has resumed", () => old.Watches > 1);
            await using var fresh = new ResumingWatcher(server.Http, path);
            await Until.TrueAsync("a new watcher watches", () => fresh.Watches > 0);
            var written = (await WaitForWritesAsync()).Last(write => write.Path == path).Name;
            await Until.TrueAsync("the new watcher has the write", () => fresh.Has(written));
            await WaitForWritesAsync();
            Assert.False(old.Has(written), $"the watcher of {path} has seen {written}");
            Assert.Equal(1, old.Lists);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _writing;
        foreach (var watcher in _watchers.Values)
            await watcher.DisposeAsync();
        await server.DisposeAsync();
        _stop.Dispose();
    }

    private async Task StartClientsAsync()
    {
        await server.StartAsync();
        foreach (var path in (string[])[Maps, Events])
            _watchers[path] = new(server.Http, path);
        _writing = WriteAsync();
        await AssertConvergesAsync();
    }

    private async Task WriteAsync()
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        for (var number = 0; !_stop.IsCancellationRequested && await pace.WaitForNextTickAsync(); number++)
        {
            var (path, metadata) = (number % 2 == 0 ? Maps : Events, new { name = $"n{number}" });
            object body = path == Maps ? new { metadata } : new { metadata, involvedObject = new { @namespace = "default" } };
            try
            {
                using var response = await server.Http.PostAsJsonAsync(path, body, _stop.Token);
                if (response.IsSuccessStatusCode)
                    _acknowledged.Enqueue((path, metadata.name));
            }
            catch (Exception error) when (error is HttpRequestException or OperationCanceledException)
            {
                // The write is not acknowledged, so either outcome is correct.
            }
        }
    }
}
