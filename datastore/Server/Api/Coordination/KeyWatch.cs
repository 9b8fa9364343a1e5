// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;
using Raft.Server.Calls;
using Raft.Server.Calls.Admission.Responses;
using Raft.Server.Calls.Admission.Watches;
using Raft.Server.Lifecycle.Running;
using Raft.Server.Limits;
using Raft.Serving.Watching;

namespace Raft.Server.Api.Coordination;

/// <summary>An in-process watch that returns events one at a time. Not thread-safe.</summary>
internal sealed class KeyWatch : IAsyncDisposable
{
    private readonly WatchChannel _stream;
    private readonly WatchScheduler _scheduler;
    private readonly HttpContext _context;
    private readonly Queue<Event> _events = [];
    private readonly WakeUpQueue.Signal _work;

    /// <summary>The memory reserved for the decoded events, if they are large.</summary>
    private Permit? _permit;

    public KeyWatch(RunningMember member, WatchScheduler scheduler, HttpContext context)
    {
        (_scheduler, _context, _work) = (scheduler, context, scheduler.CreateSignal());
        _stream = member.Node.Watches.OpenChannel(_work.Set, member.Fleet.Defer(_work.Release));
    }

    /// <summary>Watches a key or a key range, starting at the given revision.</summary>
    public async ValueTask AddAsync(
        ByteString key, ByteString rangeEnd, long fromRevision, params WatchCreateRequest.Types.FilterType[] filters)
    {
        var request = new WatchCreateRequest { Key = key, RangeEnd = rangeEnd, StartRevision = fromRevision, Filters = { filters } };
        (await _scheduler.CreateWatcherAsync(_stream, request))?.Refuse(Call.Of(_context).Caller);
    }

    /// <summary>
    /// Returns the next change, or null if the changes were compacted before they were read. The caller must then read the keys again.
    /// </summary>
    /// <exception cref="RpcException">RESOURCE_EXHAUSTED: there are too many watchers, or there is not enough memory.</exception>
    public async Task<Event?> NextAsync(CancellationToken cancellation)
    {
        while (_events.Count == 0)
        {
            _permit?.Dispose();
            _permit = null;
            if (_stream.TryTake(out var message))
            {
                if (message.CompactRevision > 0)
                {
                    return null;
                }

                // One write can wake thousands of observers and waiters. Each of them decodes the events, and may then read the queue.
                await _scheduler.YieldAsync(cancellation);
                if (message.EventBytes >= ResponseBudget.LargeBytes)
                {
                    _permit = await _scheduler.ReserveAsync(_context, message.EventBytes);
                }

                Enqueue(message);
            }
            else
            {
                await _work.WaitAsync(cancellation);
            }
        }

        return _events.Dequeue();
    }

    public ValueTask DisposeAsync()
    {
        _permit?.Dispose();
        return _scheduler.CallHubAsync(_stream.Dispose);
    }

    private void Enqueue(WatchMessage message)
    {
        if (message.IsCanceled)
        {
            throw new RpcException(new Status(StatusCode.ResourceExhausted, message.CancelReason));
        }

        var response = new WatchResponse();
        foreach (var field in message.Events)
        {
            response.MergeFrom(field);
        }

        foreach (var change in response.Events)
        {
            _events.Enqueue(change);
        }
    }
}
