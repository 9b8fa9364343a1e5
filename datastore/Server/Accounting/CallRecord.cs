// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using Google.Protobuf;
using Raft.Protocol.Etcd;

namespace Raft.Server.Accounting;

/// <summary>The caller, the key and the phases of a call. <see cref="CallAccounting"/> evaluates it.</summary>
internal sealed class CallRecord
{
    private long _lapStarted;

    /// <summary>Null until the caller has been authenticated.</summary>
    public string? User { get; set; }

    /// <summary>The first key of the request, or empty.</summary>
    public ByteString Key { get; private set; } = ByteString.Empty;

    /// <summary>The size of the request and of streamed responses.</summary>
    public long Bytes { get; set; }

    /// <summary>The time for the write rate, the admission and the turn of a write.</summary>
    public TimeSpan Queued { get; set; }

    /// <summary>The time for replicating and applying a write, or for the read barrier.</summary>
    public TimeSpan Consensus { get; set; }

    /// <summary>The time for reading the store, including the wait for a thread and for memory.</summary>
    public TimeSpan Reading { get; set; }

    /// <summary>Returns the record of a call. The first use must not be concurrent, because it changes the context.</summary>
    public static CallRecord Of(HttpContext context)
    {
        if (context.Features.Get<CallRecord>() is not { } record)
        {
            context.Features.Set(record = new());
        }

        return record;
    }

    /// <summary>Records a request, and starts its first lap.</summary>
    public static CallRecord Begin(HttpContext context, IMessage request)
    {
        var record = Of(context);
        record.Key = record.Key.IsEmpty ? KeyOf(request) : record.Key;
        record.Bytes += request.CalculateSize();
        record._lapStarted = Stopwatch.GetTimestamp();
        return record;
    }

    /// <summary>Returns the name under which a call takes turns with others: its user, or else its connection.</summary>
    public static string TurnNameOf(HttpContext context) => context.Features.Get<CallRecord>()?.User ?? context.Connection.Id ?? "";

    /// <summary>Returns the name under which a call is reported: its user, or else its address.</summary>
    public static string ClientOf(HttpContext context, CallRecord? record) =>
        record?.User ?? context.Connection.RemoteIpAddress switch
        {
            null => "local",
            { IsIPv4MappedToIPv6: true } mapped => mapped.MapToIPv4().ToString(),
            var address => address.ToString(),
        };

    /// <summary>Returns the time since the previous lap.</summary>
    public TimeSpan Lap()
    {
        (var started, _lapStarted) = (_lapStarted, Stopwatch.GetTimestamp());
        return Stopwatch.GetElapsedTime(started, _lapStarted);
    }

    private static ByteString KeyOf(IMessage? request) => request switch
    {
        PutRequest put => put.Key,
        RangeRequest range => range.Key,
        DeleteRangeRequest delete => delete.Key,
        TxnRequest { Compare: [var compare, ..] } => compare.Key,
        TxnRequest txn => KeyOf(txn.Success.FirstOrDefault() ?? txn.Failure.FirstOrDefault()),
        RequestOp op => KeyOf(op.RequestPut ?? op.RequestRange ?? op.RequestDeleteRange ?? (IMessage?)op.RequestTxn),
        _ => ByteString.Empty,
    };
}
