// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Server.Calls;

namespace Raft.Server.Limits;

/// <summary>
/// Bounds the number and the size of waiting calls. One owner can use all of it. When it overflows, the owner with the most loses its
/// newest call, so no owner is rejected while another has more waiting. Thread-safe.
/// </summary>
/// <param name="tooMany">The error for a call beyond <paramref name="callsMax"/>.</param>
internal sealed class Backlog(int callsMax, Status tooMany, long bytesMax = long.MaxValue)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, Share> _shares = [];
    private volatile int _calls;
    private long _bytes;

    public int Calls => _calls;

    /// <summary>Runs a wait while it has a place in the backlog.</summary>
    /// <exception cref="RpcException">The call has lost its place.</exception>
    public async ValueTask<T> WaitAsync<T>(
        string owner, long bytes, Func<CancellationToken, ValueTask<T>> wait, CancellationToken cancellation)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var place = new LinkedListNode<Call>(new(owner, bytes, ended));
        Add(place);
        try
        {
            return await wait(ended.Token);
        }
        catch (OperationCanceledException) when (place.Value.Rejection is { } rejection)
        {
            throw new RpcException(rejection);
        }
        finally
        {
            Remove(place);
        }
    }

    private void Add(LinkedListNode<Call> place)
    {
        lock (_lock)
        {
            var own = _shares.GetValueOrDefault(place.Value.Owner) ?? (_shares[place.Value.Owner] = new());
            own.Calls.AddLast(place);
            (own.Bytes, _bytes, _calls) = (own.Bytes + place.Value.Bytes, _bytes + place.Value.Bytes, _calls + 1);

            // A single call may exceed the size, because it could otherwise never succeed.
            while (_calls > callsMax || (_bytes > bytesMax && _calls > 1))
            {
                var isByCount = _calls > callsMax;
                var newest = _shares.Values.Prepend(own).MaxBy(share => isByCount ? share.Calls.Count : share.Bytes)!.Calls.Last!;
                Remove(newest);
                newest.Value.Rejection = isByCount ? tooMany : LimitErrors.NoMemoryForRequest;
                _ = newest.Value.Ended.CancelAsync();
            }
        }
    }

    private void Remove(LinkedListNode<Call> place)
    {
        lock (_lock)
        {
            if (place.List is null)
            {
                return;
            }

            var share = _shares[place.Value.Owner];
            share.Calls.Remove(place);
            (share.Bytes, _bytes, _calls) = (share.Bytes - place.Value.Bytes, _bytes - place.Value.Bytes, _calls - 1);
            if (share.Calls.Count == 0)
            {
                _shares.Remove(place.Value.Owner);
            }
        }
    }

    private sealed record Call(string Owner, long Bytes, CancellationTokenSource Ended)
    {
        public Status? Rejection { get; set; }
    }

    private sealed class Share
    {
        public LinkedList<Call> Calls { get; } = [];

        public long Bytes { get; set; }
    }
}
