// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using Google.Protobuf;
using Grpc.Core;
using Raft.KeyValue;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Server.Calls.Methods;
using Raft.Server.Calls.Wire;
using Raft.Server.Limits;

namespace Raft.Server.Calls;

/// <summary>The effect of a call on the cluster, as far as this member knows.</summary>
internal enum CallEffect
{
    None,
    Unknown,
    Applied,
}

internal sealed record CallTrace(string? Parent, string? State);

/// <summary>The size of a response that is sent in parts, and the time for which it has waited for its client.</summary>
internal sealed record SentParts(long Bytes, TimeSpan ClientTime);

/// <summary>
/// The state of one call, stored as a feature of its request. The JSON gateway shares it with the gRPC call that it makes. Not thread-safe.
/// </summary>
internal sealed class Call
{
    private readonly HttpContext _context;
    private CallPhases _phases;

    private Call(HttpContext context, MethodPolicy policy) => (_context, Policy, Caller) = (context, policy, new(context.Features));

    public MethodPolicy Policy { get; set; }

    public Caller Caller { get; }

    /// <summary>Whether the call came through the JSON gateway. As in etcd, a certificate then identifies no user.</summary>
    public bool IsJson { get; set; }

    public long Started { get; set; } = Stopwatch.GetTimestamp();

    /// <summary>The first use starts the deadline. It is created on demand, because it makes Kestrel allocate a token.</summary>
    public CallDeadline Deadline
    {
        get => field ??= new(_context);
        set;
    }

    public ref CallPhases Phases => ref _phases;

    /// <summary>The stamp for the call's command, if the client uses a session.</summary>
    public SessionStamp? Session { get; set; }

    /// <summary>If set, it identifies the caller in place of the call's token.</summary>
    public LastingLogin? Login { get; set; }

    /// <summary>Null until it has been decoded, and for a stream of requests.</summary>
    public IMessage? Request { get; set; }

    /// <summary>The response to a unary call. For a list, it has only the header.</summary>
    public IMessage? Response { get; set; }

    /// <summary>The latest command that the call has proposed.</summary>
    public Command? Command { get; set; }

    /// <summary>The result of <see cref="Command"/>, once it is known.</summary>
    public CommandResult Result { get; set; }

    public CallEffect Effect { get; set; }

    /// <summary>Whether the audit log has recorded the start of this long call.</summary>
    public bool IsOpen { get; set; }

    public bool HasEnded { get; private set; }

    /// <summary>The caller's W3C trace context. It is recorded only if traces are on.</summary>
    public CallTrace? Trace { get; set; }

    /// <summary>The first key that the call has accessed, or empty.</summary>
    public ByteString Key { get; private set; } = ByteString.Empty;

    /// <summary>The size of the key-value requests and of streamed responses.</summary>
    public long Bytes { get; set; }

    /// <summary>Null unless the response is sent in parts.</summary>
    public SentParts? SentParts { get; set; }

    public static Call Begin(HttpContext context, MethodPolicy policy)
    {
        var call = new Call(context, policy);
        context.Features.Set(call);
        return call;
    }

    /// <summary>Returns the call of a request. A request for something other than a method gets its call now.</summary>
    public static Call Of(HttpContext context) => context.Features.Get<Call>() ?? Begin(context, MethodPolicy.PlainHttp);

    /// <inheritdoc cref="Of(HttpContext)"/>
    public static Call Of(ServerCallContext context) => Of(context.GetHttpContext());

    /// <summary>Records a key-value request, and starts its first phase. A lock or an election makes several.</summary>
    public Call BeginAccess(IMessage request, CallPhase phase)
    {
        Key = Key.IsEmpty ? KeyOf(request) : Key;
        Bytes += request.CalculateSize();
        Phases.Enter(phase);
        return this;
    }

    /// <summary>Lets go of the messages, whose memory is not reserved while a slow client reads the encoded response.</summary>
    public void End() => (HasEnded, Request, Response, Command, Result) = (true, null, null, null, default);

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
