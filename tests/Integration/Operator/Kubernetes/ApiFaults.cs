// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using System.IO.Pipelines;
using System.Net;
using System.Text.Json;

namespace Raft.Operator.Host.Tests.Kubernetes;

/// <summary>
/// Injects faults between the operator and the API server: delayed watch events, 410 Gone, and outages. Also records successful writes to
/// detect steps that were executed twice.
/// </summary>
internal sealed class ApiFaults : DelegatingHandler
{
    private readonly ConcurrentDictionary<string, int> _writes = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, string> _lastWrites = new(StringComparer.Ordinal);
    private CancellationTokenSource _connections = new();
    private volatile bool _isDown;
    private int _gone;

    /// <summary>The delay that is added to every watch event.</summary>
    public TimeSpan WatchDelay { get; set; }

    /// <summary>Selects the watch events that are never delivered.</summary>
    public Func<string, bool> DropsEvent { get; set; } = _ => false;

    /// <summary>
    /// Identical writes that succeeded more than once. PodDisruptionBudgets are excluded, because their limit changes with each membership
    /// change.
    /// </summary>
    public IEnumerable<string> RepeatedWrites => _writes.Where(write => write.Value > 1).Select(write => write.Key);

    /// <summary>Closes all watches and fails the given number of subsequent watch requests with 410 Gone.</summary>
    public void Expire(int watches)
    {
        Interlocked.Exchange(ref _gone, watches);
        EndConnections();
    }

    /// <summary>Interrupts all connections, and rejects requests until the given action has completed.</summary>
    public async Task DisconnectDuringAsync(Func<Task> action)
    {
        _isDown = true;
        EndConnections();
        await action();
        _isDown = false;
    }

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var connection = Volatile.Read(ref _connections).Token;
        var isWatch = request.RequestUri!.Query.Contains("watch=true", StringComparison.Ordinal);
        if (_isDown)
            throw new HttpRequestException("the API server is restarting");
        if (isWatch && Interlocked.Decrement(ref _gone) >= 0)
            return new HttpResponseMessage(HttpStatusCode.Gone) { Content = new StringContent("{}") };
        var write = await DescribeAsync(request);
        // Forget the previous write before sending a different one, which can take effect even if its response is lost.
        if (write is not null && _lastWrites.GetValueOrDefault(request.RequestUri.AbsolutePath) != write)
            _lastWrites.TryRemove(request.RequestUri.AbsolutePath, out _);
        var response = await base.SendAsync(request, cancellationToken);
        if (!isWatch)
            await response.Content.LoadIntoBufferAsync(cancellationToken);
        cancellationToken.ThrowIfCancellationRequested();
        // Do not count a write whose response was lost, because the operator has to retry it.
        if (connection.IsCancellationRequested)
            throw new HttpRequestException("the API server has closed the connection");
        if (write is not null && response.IsSuccessStatusCode)
            Record(request.RequestUri.AbsolutePath, write);
        if (isWatch && response.IsSuccessStatusCode)
            response.Content = Delay(response.Content, connection);
        return response;
    }

    protected override void Dispose(bool disposing)
    {
        _connections.Dispose();
        base.Dispose(disposing);
    }

    /// <summary>An upgrade writes the new template for the canary, then the held one, and then the new one again.</summary>
    private void Record(string path, string write)
    {
        var isRelease = path.Contains("/statefulsets/", StringComparison.Ordinal)
            && _writes.ContainsKey(write) && _lastWrites.GetValueOrDefault(path) != write;
        _lastWrites[path] = write;
        _writes.AddOrUpdate(isRelease ? $"again: {write}" : write, 1, (_, count) => count + 1);
    }

    private void EndConnections() => Interlocked.Exchange(ref _connections, new CancellationTokenSource()).Cancel();

    /// <summary>Returns a key for detecting duplicate writes, or null for reads and for writes that may legitimately be repeated.</summary>
    private static async Task<string?> DescribeAsync(HttpRequestMessage request)
    {
        var path = request.RequestUri!.AbsolutePath;
        if (request.Method == HttpMethod.Get || request.Content is null || path.Contains("/events", StringComparison.Ordinal)
            || path.Contains("/leases", StringComparison.Ordinal) || path.Contains("/raftclusters", StringComparison.Ordinal)
            || path.Contains("/poddisruptionbudgets", StringComparison.Ordinal))
            return null;
        // A PVC patch can legitimately repeat, because it is the first of two actions in a step and an interrupted step is retried. The
        // simulated members detect duplicates of the second action.
        if (request.Method == HttpMethod.Patch && path.Contains("/persistentvolumeclaims", StringComparison.Ordinal))
            return null;
        await request.Content.LoadIntoBufferAsync();
        var body = await request.Content.ReadAsStringAsync();
        if (request.Method == HttpMethod.Patch || !path.Contains("/secrets", StringComparison.Ordinal))
            return $"{request.Method} {path} {body}";
        // Identify Secrets by name, because a repeated write would contain a different certificate.
        using var secret = JsonDocument.Parse(body);
        return $"{request.Method} {path} {secret.RootElement.GetProperty("metadata").GetProperty("name")}";
    }

    /// <summary>Wraps a watch response so that each event is delivered with the configured delay.</summary>
    private StreamContent Delay(HttpContent content, CancellationToken connection)
    {
        var pipe = new Pipe(new PipeOptions(pauseWriterThreshold: 0));
        var isClosed = false;
        _ = Task.Run(
            async () =>
            {
                Exception? failure = null;
                try
                {
                    using var reader = new StreamReader(await content.ReadAsStreamAsync(connection));
                    var previous = Task.CompletedTask;
                    while (!isClosed && await reader.ReadLineAsync(connection) is { } line)
                    {
                        if (DropsEvent(line))
                            continue;
                        var (before, delay) = (previous, Task.Delay(WatchDelay, connection));
                        previous = DeliverAsync(before, delay, line);
                    }

                    await previous;
                }
                catch (Exception error) when (error is IOException or HttpRequestException or OperationCanceledException)
                {
                    failure = new IOException("the API server has closed the connection");
                }

                await pipe.Writer.CompleteAsync(failure);
            },
            CancellationToken.None);
        return new StreamContent(pipe.Reader.AsStream());

        async Task DeliverAsync(Task before, Task delay, string line)
        {
            await before;
            await delay;
            isClosed = (await pipe.Writer.WriteAsync(System.Text.Encoding.UTF8.GetBytes(line + "\n"), connection)).IsCompleted;
        }
    }
}
