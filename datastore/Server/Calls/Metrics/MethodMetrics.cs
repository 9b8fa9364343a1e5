// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Metrics;

namespace Raft.Server.Calls.Metrics;

/// <summary>
/// The time series for one gRPC method. They are created once, so that recording a call does not require an allocation or a label lookup.
/// </summary>
internal sealed class MethodMetrics
{
    private readonly GrpcMetrics _all;
    private readonly ClientVersions _clients;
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
        (_all, Type) = (all, method.Type);
        _started = all.Started.With(labels);
        _messagesReceived = all.MessagesReceived.With(labels);
        _messagesSent = all.MessagesSent.With(labels);
        _handled = [.. Enum.GetValues<StatusCode>().Order().Select(code => all.Handled.With([NameOf(code), .. labels]))];
        _seconds = all.HandlingSeconds.With(labels);
        _clients = Type == MethodType.Unary ? all.UnaryClients : all.StreamClients;
        if (RequestTypeOf(method) is { } type)
        {
            (_successSeconds, _failureSeconds) = (all.RequestSeconds.With("true", type), all.RequestSeconds.With("false", type));
        }

        if (method is { ServiceName: "etcdserverpb.KV", Name: "Range" or "RangeStream" })
        {
            _rangeSeconds = (all.RangeSeconds.With("true"), all.RangeSeconds.With("false"));
        }
    }

    public MethodType Type { get; }

    /// <summary>Records the start of a call.</summary>
    public void Start(HttpContext context)
    {
        _clients.Count(context);
        _started.Add(1);
    }

    /// <summary>Records the end of a call.</summary>
    /// <param name="reading">The time for which it has read the store.</param>
    public void End(StatusCode code, TimeSpan duration, TimeSpan reading)
    {
        _handled[(int)code].Add(1);
        _seconds.Record(duration.TotalSeconds);
        (code == StatusCode.OK ? _successSeconds : _failureSeconds)?.Record(duration.TotalSeconds);

        // As in etcd, a range that was rejected before its read does not count.
        if (_rangeSeconds is var (success, failure) && reading > TimeSpan.Zero)
        {
            (code == StatusCode.OK ? success : failure).Record(reading.TotalSeconds);
        }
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
