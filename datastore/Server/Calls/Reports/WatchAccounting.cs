// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Server.Limits;
using Raft.Serving.Watching;

namespace Raft.Server.Calls.Reports;

/// <summary>
/// Enters the watches of a stream and their events into the <see cref="LoadTable"/> and the <see cref="CallerAccounts"/> while the stream
/// is open.
/// </summary>
internal sealed class WatchAccounting(LoadTable load, CallerAccounts accounts, Limit watchesPerStream, Caller caller) : IDisposable
{
    private readonly Holder? _holder = caller.Holder;

    /// <summary>Each request to create a watch gets one response, in order.</summary>
    private readonly Queue<LoadKey> _requested = [];

    private readonly Dictionary<long, LoadKey> _open = [];
    private LoadKey _last;

    /// <summary>Returns whether the caller may have another watch, and reports it if not.</summary>
    public async ValueTask<bool> AdmitWatchAsync(ByteString key)
    {
        if (_holder is null || accounts.CheckWatch(_holder) is not { } limit)
        {
            // The watch hub counts too, and may still have the watchers of a connection that was closed for this one.
            await accounts.Silent.WaitForReleaseAsync();
            return true;
        }

        Refuse(limit, key);
        return false;
    }

    /// <summary>Marks the row of a refused watch at once, because its stream stays open.</summary>
    public void Refuse(Limit limit, ByteString key)
    {
        limit.Refuse(caller);
        load.Add(LoadKey.Of(caller.Name, "Watch", key), requests: 0, bytes: 0, TimeSpan.Zero, caller.Limits);
    }

    public void OnCreateRequest(ByteString key)
    {
        _holder?.Add(Resource.Watches, 1);

        // The watches of a stream usually have the same row, and then share its memory.
        var row = LoadKey.Of(caller.Name, "Watch", key);
        lock (_requested)
        {
            _requested.Enqueue(_last = row == _last ? _last : row);
        }

        load.Add(row, requests: 1, bytes: 0, TimeSpan.Zero);
    }

    public void OnMessage(WatchMessage message)
    {
        if (message.IsCreated)
        {
            lock (_requested)
            {
                if (!_requested.TryDequeue(out var created))
                {
                    return;
                }

                if (!message.IsCanceled && _open.TryAdd(message.WatchId, created))
                {
                    load.AddWatches(created, 1);
                    watchesPerStream.Allows(_open.Count); // the hub has enforced it
                }
                else
                {
                    _holder?.Add(Resource.Watches, -1);
                }
            }
        }
        else if (message.IsCanceled && _open.Remove(message.WatchId, out var canceled))
        {
            load.AddWatches(canceled, -1);
            _holder?.Add(Resource.Watches, -1);
        }
        else if (message.EventBytes > 0 && _open.TryGetValue(message.WatchId, out var row))
        {
            load.Add(row, requests: 0, message.EventBytes, TimeSpan.Zero);
        }
    }

    public void Dispose()
    {
        _holder?.Add(Resource.Watches, -_open.Count - _requested.Count);
        foreach (var (row, count) in _open.Values.CountBy(static row => row))
        {
            load.AddWatches(row, -count);
        }
    }
}
