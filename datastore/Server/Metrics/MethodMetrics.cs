// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using Grpc.Core;
using Raft.Metrics;
using Raft.Server.Accounting;
using Raft.Server.Rpc;

namespace Raft.Server.Metrics;

/// <summary>
/// The time series for one gRPC method. They are created once, so that recording a call does not require an allocation or a label lookup.
/// </summary>
internal sealed class MethodMetrics
{
    private readonly GrpcMetrics _all;
    private readonly IMethod _method;
    private readonly bool _isUnary;
    private readonly Counter _started;
    private readonly Counter _messagesReceived;
    private readonly Counter _messagesSent;
    private readonly Counter[] _handled;
    private readonly Histogram _seconds;
    private readonly Histogram? _successSeconds;
    private readonly Histogram? _failureSeconds;
    private readonly (Histogram Success, Histogram Failure)? _rangeSeconds;

    public MethodMetrics(GrpcMetrics all, IMethod method)
    {
        string[] labels = [method.Name, method.ServiceName, TypeOf(method)];
        (_all, _method) = (all, method);
        _isUnary = method.Type == MethodType.Unary;
        IsClientStreaming = method.Type is MethodType.ClientStreaming or MethodType.DuplexStreaming;
        _started = all.Started.With(labels);
        _messagesReceived = all.MessagesReceived.With(labels);
        _messagesSent = all.MessagesSent.With(labels);
        _handled = [.. Enum.GetValues<StatusCode>().Order().Select(code => all.Handled.With([NameOf(code), .. labels]))];
        _seconds = all.HandlingSeconds.With(labels);
        Clients = _isUnary ? all.UnaryClients : all.StreamClients;
        if (RequestTypeOf(method) is { } type)
        {
            (_successSeconds, _failureSeconds) = (all.RequestSeconds.With("true", type), all.RequestSeconds.With("false", type));
        }

        if (method is { ServiceName: "etcdserverpb.KV", Name: "Range" or "RangeStream" })
        {
            _rangeSeconds = (all.RangeSeconds.With("true"), all.RangeSeconds.With("false"));
        }
    }

    public ClientVersions Clients { get; }

    /// <summary>Whether the method takes a stream of requests.</summary>
    public bool IsClientStreaming { get; }

    /// <summary>Records the start of a call and returns the start timestamp.</summary>
    public long Start()
    {
        _started.Add(1);
        return Stopwatch.GetTimestamp();
    }

    /// <summary>Records the end of a call.</summary>
    public void End(long started, HttpContext context)
    {
        var duration = Stopwatch.GetElapsedTime(started);
        var code = GrpcStatus.Of(context);
        var responseBytes = 0L;
        if (_isUnary && code == StatusCode.OK)
        {
            var list = context.Features.Get<SentList>();
            Sent(responseBytes = list?.Bytes ?? GrpcStatus.UnsentMessageBytes(context));
            duration -= list?.ClientTime ?? TimeSpan.Zero;
        }
        else if (code is StatusCode.OK or StatusCode.Cancelled or StatusCode.Unknown or StatusCode.Internal
            && context.RequestAborted.IsCancellationRequested)
        {
            // The client aborted the call, so the server's status merely reports the interruption and never reaches the client. Record the
            // code that the client sees instead.
            code = _isUnary && GrpcStatus.HasExpired(context, duration) ? StatusCode.DeadlineExceeded : StatusCode.Cancelled;
        }

        Handled(code, duration);
        _all.Accounting?.Complete(context, _method, duration, responseBytes);

        // The accounting has ended the call's last phase. As in etcd, a range that was rejected before its read does not count.
        if (_rangeSeconds is var (success, failure) && context.Features.Get<CallRecord>() is { Reading.Ticks: > 0 } record)
        {
            (code == StatusCode.OK ? success : failure).Record(record.Reading.TotalSeconds);
        }
    }

    /// <summary>Records a call that was rejected immediately.</summary>
    public void Rejected(StatusCode code)
    {
        _started.Add(1);
        Handled(code, TimeSpan.Zero);
    }

    /// <summary>Records a message received from the client.</summary>
    public void Received(long bytes)
    {
        _messagesReceived.Add(1);
        _all.ReceivedBytes.Add(bytes);
    }

    /// <summary>Records a message sent to the client.</summary>
    public void Sent(long bytes)
    {
        _messagesSent.Add(1);
        _all.SentBytes.Add(bytes);
    }

    private void Handled(StatusCode code, TimeSpan duration)
    {
        _handled[(int)code].Add(1);
        _seconds.Record(duration.TotalSeconds);
        (code == StatusCode.OK ? _successSeconds : _failureSeconds)?.Record(duration.TotalSeconds);
    }

    /// <summary>Returns etcd's name for the request, or null if it is neither a range nor a request that etcd replicates.</summary>
    private static string? RequestTypeOf(IMethod method) => (method.ServiceName, method.Name) switch
    {
        ("etcdserverpb.KV", "Compact") => "Compaction",
        ("etcdserverpb.KV", _) or (_, "LeaseGrant" or "LeaseRevoke" or "Alarm") => method.Name,
        ("etcdserverpb.Auth", var name) => name.StartsWith("Auth", StringComparison.Ordinal) ? name : "Auth" + name,
        _ => null,
    };

    private static string TypeOf(IMethod method) => method.Type switch
    {
        MethodType.Unary => "unary",
        MethodType.ClientStreaming => "client_stream",
        MethodType.ServerStreaming => "server_stream",
        _ => "bidi_stream",
    };

    /// <summary>
    /// Returns the name that grpc-go uses for the status code, because etcd's dashboards and alerts depend on that spelling.
    /// </summary>
    private static string NameOf(StatusCode code) => code == StatusCode.Cancelled ? "Canceled" : code.ToString();
}
