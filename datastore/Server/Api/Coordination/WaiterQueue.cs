// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Google.Protobuf;
using Raft.Protocol.Etcd;

namespace Raft.Server.Api.Coordination;

/// <summary>The position of a lease in a <see cref="WaiterQueue"/>.</summary>
/// <param name="Key">The key that represents the position.</param>
/// <param name="Lease">The lease that the key is attached to.</param>
/// <param name="CreateRevision">
/// The revision at which the key was created. The position is lost if the key has been deleted since then.
/// </param>
/// <param name="Value">The value of the key when the lease entered the queue.</param>
/// <param name="IsFirst">Whether the queue was empty when the lease entered it.</param>
/// <param name="Header">The header of the response from which the position was read.</param>
internal sealed record WaiterPosition(
    ByteString Key, long Lease, long CreateRevision, ByteString Value, bool IsFirst, ResponseHeader Header)
{
    /// <summary>The revision at which this call last wrote the key. A later one means that another call relies on the key.</summary>
    public long ModRevision { get; init; } = Header.Revision;

    /// <summary>Whether an earlier call with the same lease has created the key.</summary>
    public bool IsInherited => CreateRevision != Header.Revision;
}

/// <summary>
/// A queue of clients waiting for a lock or for leadership in an election. The queue consists of NAME/LEASE keys, ordered by create
/// revision. The first client holds the lock or is the leader.
/// </summary>
/// <remarks>
/// Each client watches its immediate predecessor, so a client that leaves the queue wakes only one waiter. The key names and the algorithm
/// match etcd's <c>client/v3/concurrency</c>, so users of that package can wait in the same queue.
/// </remarks>
internal sealed class WaiterQueue(CoordinationCall call, ByteString name)
{
    private readonly ByteString _prefix = Join(name, "/");

    /// <summary>The exclusive range end for the prefix: '0' is the character after '/'.</summary>
    private readonly ByteString _prefixEnd = Join(name, "0");

    /// <summary>A range request for the oldest key in the queue.</summary>
    public RangeRequest First => new()
    {
        Key = _prefix,
        RangeEnd = _prefixEnd,
        SortTarget = RangeRequest.Types.SortTarget.Create,
        SortOrder = RangeRequest.Types.SortOrder.Ascend,
        Limit = 1,
    };

    /// <summary>Watches the queue for new keys.</summary>
    public ValueTask AddToAsync(KeyWatch watch, long fromRevision) =>
        watch.AddAsync(_prefix, _prefixEnd, fromRevision, WatchCreateRequest.Types.FilterType.Nodelete);

    /// <summary>
    /// Joins the back of the queue. A lease that is already in the queue keeps its position and its value. Its key is written again, so
    /// that the earlier call no longer deletes it.
    /// </summary>
    public async Task<WaiterPosition> EnterAsync(long lease, ByteString value)
    {
        var key = Join(_prefix, FormatHexadecimal(lease));
        var first = new RequestOp { RequestRange = First };
        var rewrite = new RequestOp { RequestPut = new PutRequest { Key = key, IgnoreValue = true, IgnoreLease = true } };
        var response = await call.TxnAsync(new TxnRequest
        {
            Compare = { CoordinationCall.IsCreatedAt(key, 0) },
            Success = { new RequestOp { RequestPut = new PutRequest { Key = key, Value = value, Lease = lease } }, first },
            Failure = { new RequestOp { RequestRange = new RangeRequest { Key = key } }, first, rewrite },
        });
        call.HasJoined = true;
        var createRevision = response.Header.Revision;
        if (!response.Succeeded)
        {
            var existing = response.Responses[0].ResponseRange.Kvs[0];
            (createRevision, value) = (existing.CreateRevision, existing.Value);
        }

        var isFirst = response.Responses[1].ResponseRange.Kvs[0].CreateRevision == createRevision;
        return new WaiterPosition(key, lease, createRevision, value, isFirst, response.Header);
    }

    /// <summary>
    /// Waits until the position reaches the front of the queue. A client that cancels the call leaves the queue. If this member stops, or
    /// a limit ends the call, the client keeps its position while its lease exists, and can continue waiting on any member.
    /// </summary>
    /// <returns>
    /// The header of the response that confirmed that the client is first in the queue, or null if the position was lost because its lease
    /// expired or its key was deleted.
    /// </returns>
    /// <exception cref="OperationCanceledException">The call was canceled.</exception>
    public async Task<ResponseHeader?> WaitUntilFirstAsync(WaiterPosition position)
    {
        call.ReportOpen();
        try
        {
            await call.KeepLoginAsync();
            while (true)
            {
                var (header, exists, previousKey) = await ReadAsync(position);
                if (!exists || previousKey is null)
                {
                    return exists ? header : null;
                }

                await using var watch = call.Watch();
                await watch.AddAsync(previousKey, ByteString.Empty, header.Revision + 1, WatchCreateRequest.Types.FilterType.Noput);
                await watch.AddAsync(position.Key, ByteString.Empty, header.Revision + 1, WatchCreateRequest.Types.FilterType.Noput);
                await watch.NextAsync(call.Ended);
            }
        }
        catch (Exception) when (call.IsCanceled)
        {
            // A canceled wait throws OperationCanceledException, but a canceled read throws RpcException.
            call.BeginCleanup();
            await AbandonAsync(position);
            throw;
        }
    }

    /// <summary>Leaves the queue, unless the position was already lost.</summary>
    public Task<TxnResponse> LeaveAsync(ByteString key, long createRevision) => call.TxnAsync(new TxnRequest
    {
        Compare = { CoordinationCall.IsCreatedAt(key, createRevision) },
        Success = { new RequestOp { RequestDeleteRange = new DeleteRangeRequest { Key = key } } },
    });

    /// <summary>
    /// Leaves the queue after the client has canceled the call. This can come late, for example from a member that was paused, so it spares
    /// a key that a repeated call has written since.
    /// </summary>
    private Task<TxnResponse> AbandonAsync(WaiterPosition position)
    {
        var isUnchanged = new Compare { Key = position.Key, Target = Compare.Types.CompareTarget.Mod, ModRevision = position.ModRevision };
        var delete = new RequestOp { RequestDeleteRange = new DeleteRangeRequest { Key = position.Key } };
        if (!position.IsInherited)
            return call.TxnAsync(new TxnRequest { Compare = { isUnchanged }, Success = { delete } });

        // This call may have arrived after its own repetition, which holds the lock as soon as the key is first.
        var isFirst = new Compare
        {
            Key = _prefix,
            RangeEnd = _prefixEnd,
            Target = Compare.Types.CompareTarget.Create,
            Result = Compare.Types.CompareResult.Greater,
            CreateRevision = position.CreateRevision - 1,
        };
        var deleteUnlessFirst = new RequestOp { RequestTxn = new TxnRequest { Compare = { isFirst }, Failure = { delete } } };
        return call.TxnAsync(new TxnRequest { Compare = { isUnchanged }, Success = { deleteUnlessFirst } });
    }

    /// <summary>Atomically checks whether the waiter's key still exists and finds its predecessor.</summary>
    private async Task<(ResponseHeader Header, bool Exists, ByteString? PreviousKey)> ReadAsync(WaiterPosition position)
    {
        var previous = new RangeRequest
        {
            Key = _prefix,
            RangeEnd = _prefixEnd,
            MaxCreateRevision = position.CreateRevision - 1,
            KeysOnly = true,
            SortTarget = RangeRequest.Types.SortTarget.Create,
            SortOrder = RangeRequest.Types.SortOrder.Descend,
            Limit = 1,
        };
        var response = await call.ReadQueueAsync(previous, CoordinationCall.IsCreatedAt(position.Key, position.CreateRevision));
        var found = response.Succeeded ? response.Responses[0].ResponseRange.Kvs.FirstOrDefault() : null;
        return (response.Header, response.Succeeded, found?.Key);
    }

    /// <summary>Formats a signed number in hexadecimal, as Go does.</summary>
    private static string FormatHexadecimal(long number) => number < 0
        ? "-" + unchecked((ulong)-number).ToString("x", CultureInfo.InvariantCulture)
        : number.ToString("x", CultureInfo.InvariantCulture);

    private static ByteString Join(ByteString start, string end) =>
        ByteString.CopyFrom([.. start.Span, .. System.Text.Encoding.ASCII.GetBytes(end)]);
}
