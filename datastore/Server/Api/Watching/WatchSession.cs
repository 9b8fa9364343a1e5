// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using System.Threading.Channels;
using Grpc.Core;
using Raft.Protocol.Etcd;
using Raft.Server.Calls.Admission.Watches;
using Raft.Server.Calls.Pipeline;
using Raft.Server.Calls.Reports;
using Raft.Server.Lifecycle.Running;
using Raft.Server.Monitoring.Metrics;
using Raft.Server.Settings;
using Raft.Serving.Watching;

namespace Raft.Server.Api.Watching;

/// <summary>Serves one watch stream: passes the client's requests to the watch hub and sends the hub's messages to the client.</summary>
internal sealed class WatchSession : IAsyncDisposable
{
    /// <summary>
    /// Maximum number of pending messages. Above this limit, the server stops reading requests, as in etcd. The watch hub separately limits
    /// the total size of pending events.
    /// </summary>
    private const int PendingMax = 10_000;

    private readonly RunningMember _member;
    private readonly ServerOptions _options;
    private readonly IAsyncStreamReader<WatchRequest> _requests;
    private readonly WatchWriter _responses;
    private readonly WatchScheduler _scheduler;
    private readonly WatchAccess _access;
    private readonly WatchAccounting _accounting;
    private readonly WatchSendMetrics _metrics;
    private readonly WatchChannel _stream;
    private readonly WakeUpQueue.Signal _work;

    /// <summary>Signals that messages have been sent. Multiple signals are coalesced.</summary>
    private readonly Channel<bool> _sent = Channel.CreateBounded<bool>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite, SingleReader = true });

    private Timer? _progress;
    private Task _sendingProgress = Task.CompletedTask;
    private volatile bool _isHalfClosed;

    public WatchSession(
        RunningMember member,
        ServerOptions options,
        IAsyncStreamReader<WatchRequest> requests,
        WatchWriter responses,
        WatchScheduler scheduler,
        WatchAccess access,
        WatchAccounting accounting,
        WatchSendMetrics metrics)
    {
        (_member, _options, _requests, _responses, _access) = (member, options, requests, responses, access);
        (_scheduler, _work, _accounting, _metrics) = (scheduler, scheduler.CreateSignal(), accounting, metrics);
        _stream = member.Node.Watches.OpenChannel(_work.Set, member.Fleet.Defer(_work.Release));
        member.AccessChanges.Add(OnAccessChange);
    }

    /// <summary>
    /// Runs until canceled, or until the client has sent its last request and nothing can follow. Some clients close a watch that way, and
    /// would otherwise leave one stream behind each time.
    /// </summary>
    /// <exception cref="OperationCanceledException">The stream was canceled.</exception>
    /// <exception cref="RpcException">A request could not be decoded.</exception>
    public async Task RunAsync(CancellationToken cancellation)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var writing = WriteAsync(ended.Token);
        var reading = ReadAsync(ended.Token);
        var first = await Task.WhenAny(writing, reading);
        if (first == writing || !reading.IsCompletedSuccessfully)
        {
            await ended.CancelAsync();
        }

        await Task.WhenAll(writing, reading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first; // rethrow the original error rather than the other task's cancellation
        await writing;
        await reading;
    }

    public ValueTask DisposeAsync()
    {
        _member.AccessChanges.Remove(OnAccessChange);
        _progress?.Dispose();
        return _scheduler.CallHubAsync(_stream.Dispose);
    }

    /// <summary>Each event is checked before it is sent. This wakes a stream without events, so that it ends too.</summary>
    private void OnAccessChange()
    {
        if (_access.NeedsCheck())
        {
            _work.Set();
        }
    }

    private async Task ReadAsync(CancellationToken cancellation)
    {
        while (await _requests.MoveNext(cancellation))
        {
            var request = _requests.Current;
            switch (request.RequestUnionCase)
            {
                case WatchRequest.RequestUnionOneofCase.CreateRequest
                when await _access.GetRejectionAsync(request.CreateRequest, _accounting) is { } reason:
                    _accounting.OnCreateRequest(request.CreateRequest.Key);
                    await _scheduler.CallHubAsync(() => _stream.Reject(reason));
                    break;
                case WatchRequest.RequestUnionOneofCase.CreateRequest:
                    _accounting.OnCreateRequest(request.CreateRequest.Key);
                    if (await _scheduler.CreateWatcherAsync(_stream, request.CreateRequest) is { } limit)
                    {
                        _accounting.Refuse(limit, request.CreateRequest.Key);
                    }

                    if (request.CreateRequest.ProgressNotify)
                    {
                        StartProgressNotifications();
                    }

                    break;
                case WatchRequest.RequestUnionOneofCase.CancelRequest:
                    await _scheduler.CallHubAsync(() => _stream.Cancel(request.CancelRequest.WatchId));
                    break;
                case WatchRequest.RequestUnionOneofCase.ProgressRequest:
                    await _scheduler.CallHubAsync(_stream.RequestProgress);
                    break;
            }

            while (_stream.PendingCount > PendingMax)
            {
                await _sent.Reader.ReadAsync(cancellation);
            }
        }

        _isHalfClosed = true;
        _work.Set();
    }

    private async Task WriteAsync(CancellationToken cancellation)
    {
        // One registration for the whole stream. One for each wait would cost as much as encoding an event.
        await using var waking = cancellation.Register(_work.Release);
        for (var isLastRound = false; !isLastRound;)
        {
            await _work.WaitAsync(CancellationToken.None);
            cancellation.ThrowIfCancellationRequested();
            await _access.EndRevokedAsync(_stream);

            // Decide before the queue is emptied, so that a cancellation that arrives meanwhile is still sent.
            isLastRound = _isHalfClosed && !_stream.HasWatchers;

            // Later messages come with their own wake-up. Under constant changes, a fleet would otherwise never return to its queue.
            for (var count = _stream.PendingCount; count > 0 && _stream.TryTake(out var message); count--)
            {
                _accounting.OnMessage(message);
                if (await _access.PermitsAsync(_stream, message))
                {
                    await WriteAsync(message, moreFollows: count > 1, cancellation);
                }
            }

            _stream.EndRound();
            _sent.Writer.TryWrite(true);
        }
    }

    private async Task WriteAsync(WatchMessage message, bool moreFollows, CancellationToken cancellation)
    {
        var started = Stopwatch.GetTimestamp();
        var from = 0;
        do
        {
            var until = GetFragmentEnd(message, from);
            await _responses.WriteAsync(CreateFrame(message, from, until), moreFollows || until < message.Events.Count, cancellation);
            from = until;
        }
        while (from < message.Events.Count);
        _metrics.Sent(started, message.Events.Count);
    }

    /// <summary>
    /// Returns the exclusive end index of the next fragment. Messages are fragmented only if the client has requested fragmentation.
    /// </summary>
    private int GetFragmentEnd(WatchMessage message, int from)
    {
        if (!message.MayFragment || message.EventBytes <= _options.MaxRequestBytes)
        {
            return message.Events.Count;
        }

        var until = from;
        for (var bytes = 0; until < message.Events.Count; until++)
        {
            bytes += message.Events[until].Length;
            if (bytes > _options.MaxRequestBytes && until > from)
            {
                break;
            }
        }

        return until;
    }

    private WatchFrame CreateFrame(WatchMessage message, int from, int until)
    {
        var head = new WatchResponse
        {
            Header = _member.CompleteHeader(new ResponseHeader { Revision = message.Revision }),
            WatchId = message.WatchId,
            Created = message.IsCreated,
            Canceled = message.IsCanceled,
            CompactRevision = message.CompactRevision,
            CancelReason = message.CancelReason,
            Fragment = until < message.Events.Count,
        };
        var isWhole = from == 0 && until == message.Events.Count;
        return new WatchFrame(head, isWhole ? message.Events : [.. message.Events.Skip(from).Take(until - from)]);
    }

    /// <summary>
    /// Starts progress notifications. As in etcd, the interval has up to 10% jitter, so that not all clients are notified at the same time.
    /// </summary>
    private void StartProgressNotifications()
    {
        if (_progress is null)
        {
            var interval = _options.WatchProgressNotifyInterval;
            interval += Random.Shared.NextDouble() * interval / 10;
            _progress = new Timer(_ => NotifyProgress(), null, interval, interval);
        }
    }

    /// <summary>Sends progress notifications unless the client already has too many pending messages.</summary>
    private void NotifyProgress()
    {
        if (_stream.PendingCount <= PendingMax && _sendingProgress.IsCompleted)
        {
            _sendingProgress = QueueProgressAsync();
        }
    }

    private async Task QueueProgressAsync()
    {
        var started = Stopwatch.GetTimestamp();
        await _scheduler.CallHubAsync(_stream.SendProgress);
        _metrics.QueuedProgress(started);
    }
}
