// SPDX-License-Identifier: Apache-2.0

using System.Threading.Channels;
using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;
using Raft.Serving.Watching;

namespace Raft.Server.Coordination;

/// <summary>An in-process watch that returns events one at a time. Not thread-safe.</summary>
internal sealed class KeyWatch : IDisposable
{
    private readonly WatchChannel _stream;
    private readonly Queue<Event> _events = [];

    /// <summary>Signals that messages are available. Multiple signals are coalesced.</summary>
    private readonly Channel<bool> _work = Channel.CreateBounded<bool>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite, SingleReader = true });

    public KeyWatch(WatchHub hub) => _stream = hub.OpenChannel(() => _work.Writer.TryWrite(true));

    /// <summary>Watches a key or a key range, starting at the given revision.</summary>
    public void Add(ByteString key, ByteString rangeEnd, long fromRevision, params WatchCreateRequest.Types.FilterType[] filters) =>
        _stream.Create(new WatchCreateRequest { Key = key, RangeEnd = rangeEnd, StartRevision = fromRevision, Filters = { filters } });

    /// <summary>
    /// Returns the next change, or null if the changes were compacted before they were read. The caller must then read the keys again.
    /// </summary>
    /// <exception cref="RpcException">RESOURCE_EXHAUSTED: there are too many watchers.</exception>
    public async Task<Event?> NextAsync(CancellationToken cancellation)
    {
        while (_events.Count == 0)
        {
            if (_stream.TryTake(out var message))
            {
                if (message.CompactRevision > 0)
                {
                    return null;
                }

                Enqueue(message);
            }
            else
            {
                await _work.Reader.ReadAsync(cancellation);
            }
        }

        return _events.Dequeue();
    }

    public void Dispose() => _stream.Dispose();

    private void Enqueue(WatchMessage message)
    {
        if (message.IsCanceled)
        {
            throw new RpcException(new Status(StatusCode.ResourceExhausted, message.CancelReason));
        }

        var response = new WatchResponse();
        foreach (var field in message.Events)
        {
            response.MergeFrom(field.Span);
        }

        foreach (var change in response.Events)
        {
            _events.Enqueue(change);
        }
    }
}
