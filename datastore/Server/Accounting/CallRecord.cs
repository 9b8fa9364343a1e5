// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using System.Net;
using Google.Protobuf;
using Raft.Protocol.Etcd;

namespace Raft.Server.Accounting;

internal enum CallPhase
{
    Other,

    /// <summary>A write waits for its write rate, its admission and its turn.</summary>
    Queued,

    /// <summary>A write is replicated and applied, or a read waits for its barrier.</summary>
    Consensus,

    /// <summary>The store is read. This includes the wait for a thread and for memory.</summary>
    Reading,
}

/// <summary>The caller, the key and the phases of a call. <see cref="CallAccounting"/> evaluates it.</summary>
internal sealed class CallRecord
{
    private CallPhase _phase;
    private long _phaseStarted;

    /// <summary>Null until the caller has been authenticated.</summary>
    public string? User { get; set; }

    /// <summary>The first key of the request, or empty.</summary>
    public ByteString Key { get; private set; } = ByteString.Empty;

    /// <summary>The size of the request and of streamed responses.</summary>
    public long Bytes { get; set; }

    public TimeSpan Queued { get; private set; }

    public TimeSpan Consensus { get; private set; }

    public TimeSpan Reading { get; private set; }

    /// <summary>Returns the record of a call. The first use must not be concurrent, because it changes the context.</summary>
    public static CallRecord Of(HttpContext context)
    {
        if (context.Features.Get<CallRecord>() is not { } record)
        {
            context.Features.Set(record = new());
        }

        return record;
    }

    /// <summary>Records a request, and starts its first phase.</summary>
    public static CallRecord Begin(HttpContext context, IMessage request, CallPhase phase)
    {
        var record = Of(context);
        record.Key = record.Key.IsEmpty ? KeyOf(request) : record.Key;
        record.Bytes += request.CalculateSize();
        record.Enter(phase);
        return record;
    }

    /// <summary>Returns the name under which a call takes turns with others: its user, or else its connection.</summary>
    public static string CallerOf(HttpContext context) => context.Features.Get<CallRecord>()?.User ?? context.Connection.Id ?? "";

    /// <summary>Returns the name under which a call is reported: its user, or else its address.</summary>
    public static string ClientOf(HttpContext context, CallRecord? record) => record?.User ?? NameOf(context.Connection.RemoteIpAddress);

    /// <param name="address">Null for a Unix socket.</param>
    public static string NameOf(IPAddress? address) =>
        address is null ? "local" : (address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).ToString();

    /// <summary>Ends the current phase. A call that fails stays in its phase until it is evaluated.</summary>
    public void Enter(CallPhase next)
    {
        var now = Stopwatch.GetTimestamp();
        var time = Stopwatch.GetElapsedTime(_phaseStarted, now);
        Queued += _phase == CallPhase.Queued ? time : default;
        Consensus += _phase == CallPhase.Consensus ? time : default;
        Reading += _phase == CallPhase.Reading ? time : default;
        (_phase, _phaseStarted) = (next, now);
    }

    /// <summary>Ends the phase of a list, without the time for which it has waited for its client.</summary>
    public void EndReading(TimeSpan clientTime)
    {
        Enter(CallPhase.Other);
        Reading -= clientTime;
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
