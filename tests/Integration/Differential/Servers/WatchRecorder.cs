// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Differential.Tests.Comparison;
using Raft.Protocol.Etcd;

namespace Raft.Differential.Tests.Servers;

/// <summary>
/// Records a watch stream's events per watcher rather than per response, because servers may batch events differently. This class is not
/// thread-safe.
/// </summary>
internal sealed class WatchRecorder : IAsyncDisposable
{
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(120);
    private static readonly TimeSpan ProgressTimeout = TimeSpan.FromMilliseconds(40);

    private readonly Lock _gate = new();
    private readonly AsyncDuplexStreamingCall<WatchRequest, WatchResponse> _call;
    private readonly Normalizer _normalizer;
    private readonly Task _reading;

    private readonly List<List<string>> _watchers = [];
    private readonly Dictionary<long, List<string>> _active = [];
    private readonly Queue<long> _compacted = [];
    private TaskCompletionSource _changed = CreateSignal();
    private RpcResult? _lastCreated;
    private long _progressRevision = -1;
    private string? _end;

    public WatchRecorder(Watch.WatchClient client, Metadata metadata, Normalizer normalizer)
    {
        _normalizer = normalizer;
        _call = client.Watch(metadata);
        _reading = ReadAsync();
    }

    public bool HasEnded => _end is not null;

    /// <summary>Creates a watcher.</summary>
    /// <returns>The response, or the reason why the stream has ended.</returns>
    public async Task<RpcResult> CreateAsync(WatchCreateRequest request)
    {
        lock (_gate) _lastCreated = null;
        await SendAsync(new WatchRequest { CreateRequest = request });
        return await UntilAsync(() => _lastCreated is not null || HasEnded, ResponseTimeout)
            ? _lastCreated ?? new RpcResult(null, StatusCode.Aborted, $"the stream ended: {_end}")
            : new RpcResult(null, StatusCode.DeadlineExceeded, "no response to the creation of a watcher");
    }

    /// <summary>Cancels a watcher and waits for the confirmation, if the watcher exists.</summary>
    public async Task<bool> CancelAsync(long id)
    {
        bool isActive;
        lock (_gate) isActive = _active.ContainsKey(id);
        await SendAsync(new WatchRequest { CancelRequest = new() { WatchId = id } });
        return !isActive || await UntilAsync(() => !_active.ContainsKey(id) || HasEnded, ResponseTimeout);
    }

    /// <summary>
    /// Requests progress notifications until one reaches the given revision. The server sends a notification only when all watchers on the
    /// stream are synced. A stream without watchers receives none.
    /// </summary>
    public async Task<bool> WaitForProgressAsync(long revision)
    {
        lock (_gate) _progressRevision = -1;
        var started = System.Diagnostics.Stopwatch.GetTimestamp();
        while (System.Diagnostics.Stopwatch.GetElapsedTime(started) < ResponseTimeout)
        {
            await SendAsync(new WatchRequest { ProgressRequest = new() });
            if (await UntilAsync(() => _progressRevision >= revision || _active.Count == 0 || HasEnded, ProgressTimeout)) return true;
        }

        return false;
    }

    /// <summary>Returns the events of each watcher, with the watchers in creation order, and the reason why the stream ended.</summary>
    public IReadOnlyList<string> Transcript()
    {
        lock (_gate)
        {
            return [.. _watchers.Select(
                (events, number) => $"watcher {number}:\n      {string.Join("\n      ", events)}"), $"end: {_end ?? "none"}"];
        }
    }

    public async ValueTask DisposeAsync()
    {
        _call.Dispose();
        await _reading;
    }

    /// <summary>
    /// Sends a message. Like etcd's client, it first sends a cancel request for each watcher whose revision was compacted. Otherwise, etcd
    /// would not send progress notifications.
    /// </summary>
    private async Task SendAsync(WatchRequest request)
    {
        try
        {
            while (TakeCompacted() is { } id) await _call.RequestStream.WriteAsync(new() { CancelRequest = new() { WatchId = id } });
            await _call.RequestStream.WriteAsync(request);
        }
        catch (Exception error) when (error is RpcException or InvalidOperationException)
        {
            // The stream has ended, and its reader records the reason.
            await _reading;
        }
    }

    private long? TakeCompacted()
    {
        lock (_gate) return _compacted.TryDequeue(out var id) ? id : null;
    }

    private async Task ReadAsync()
    {
        var end = "closed";
        try
        {
            while (await _call.ResponseStream.MoveNext(CancellationToken.None))
            {
                lock (_gate) Take(_call.ResponseStream.Current);
                Signal();
            }
        }
        catch (RpcException error)
        {
            end = $"{error.StatusCode}: {error.Status.Detail}";
        }
        catch (ObjectDisposedException)
        {
            // The stream was closed by this client.
        }

        lock (_gate) _end = end;
        Signal();
    }

    private void Take(WatchResponse response)
    {
        _normalizer.HideIds(response);
        if (response.Created)
        {
            _lastCreated = new RpcResult(response);
            _watchers.Add([]);
            if (!response.Canceled) _active[response.WatchId] = _watchers[^1];
        }
        else if (_active.TryGetValue(response.WatchId, out var watcher))
        {
            foreach (var each in response.Events) watcher.Add(MessageText.Of(each));
            if (!response.Canceled) return;
            // Ignore the header: its revision depends on when the server detects the compaction.
            response.Header = null;
            watcher.Add(MessageText.Of(response));
            _active.Remove(response.WatchId);
            if (response.CompactRevision != 0) _compacted.Enqueue(response.WatchId);
        }
        else if (response.WatchId == -1 && !response.Canceled && response.Events.Count == 0)
        {
            _progressRevision = response.Header.Revision;
        }
        else if (!response.Canceled)
        {
            _watchers.Add([$"unexpected: {MessageText.Of(response)}"]);
        }
    }

    private async Task<bool> UntilAsync(Func<bool> condition, TimeSpan limit)
    {
        using var time = new CancellationTokenSource(limit);
        while (true)
        {
            Task changed;
            lock (_gate)
            {
                if (condition()) return true;
                changed = _changed.Task;
            }

            await Task.WhenAny(changed, Task.Delay(Timeout.InfiniteTimeSpan, time.Token));
            if (time.IsCancellationRequested) return false;
        }
    }

    private void Signal()
    {
        TaskCompletionSource old;
        lock (_gate) (old, _changed) = (_changed, CreateSignal());
        old.SetResult();
    }

    private static TaskCompletionSource CreateSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
