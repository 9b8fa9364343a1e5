// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using OpenTelemetry;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;
using Raft.Protocol;
using Raft.Server.Logs.Audit;
using Raft.Server.Settings;
using StatusCode = Grpc.Core.StatusCode;

namespace Raft.Server.Calls.Tracing;

/// <summary>
/// Exports a span for each sampled call, with a child for each of its phases. The spans are created when the call has ended, so the request
/// path carries no trace context. The exporter has its own thread, and drops the spans that it cannot deliver.
/// </summary>
internal sealed class CallTracer : IDisposable
{
    private const int StopTimeoutMs = 500;

    private static readonly (CallPhase Phase, string Name)[] Children =
        [(CallPhase.Queued, "queue"), (CallPhase.Consensus, "consensus"), (CallPhase.Reading, "read")];

    private readonly ActivitySource _source = new("Raft.Server", ProductVersion.Own);
    private readonly TracerProvider? _provider;
    private readonly bool _startsTraces;

    public CallTracer(ServerOptions options, TimeProvider time, ILogger<CallTracer> logger)
    {
        if (options.Tracing is not { IsEnabled: true } settings)
            return;

        _startsTraces = settings.Rate > 0;
        var instance = settings.InstanceId.Length > 0 ? settings.InstanceId : options.Name;
        try
        {
            var collector = new Collector(settings.Address, Environment.GetEnvironmentVariable, logger);
            _provider = Sdk.CreateTracerProviderBuilder()
                .AddSource(_source.Name)
                .ConfigureResource(
                    resource => resource.AddService(settings.ServiceName, null, ProductVersion.Own, serviceInstanceId: instance))
                .SetSampler(new ParentBasedSampler(new TraceIdRatioBasedSampler((double)settings.Rate / TracingSettings.RateMax)))
                .AddOtlpExporter(exporter => collector.Configure(exporter, time, logger))
                .Build();
        }
        catch (Exception error) // the SDK reads further variables, and does not document its exceptions
        {
            logger.TracingNotStarted(error.Message);
        }
    }

    public bool IsOn => _provider is not null;

    public void End(Call call, StatusCode code)
    {
        var hasParent = ActivityContext.TryParse(call.Trace?.Parent, call.Trace?.State, isRemote: true, out var parent);
        if (!hasParent && !_startsTraces)
            return;

        var (now, timestamp, method) = (DateTime.UtcNow, Stopwatch.GetTimestamp(), call.Policy);
        using var span = _source.StartActivity(
            $"{method.Service}/{method.Name}", ActivityKind.Server, parent, startTime: TimeOf(call.Started));
        if (span is not { Recorded: true })
            return;

        Describe(span, call, code);
        span.SetEndTime(now);
        foreach (var (phase, name) in Children)
        {
            if (call.Phases[phase] is not { Started: not 0 } spent)
                continue;
            using var child = _source.StartActivity(name, ActivityKind.Internal, span.Context, startTime: TimeOf(spent.Started));
            child?.SetEndTime(TimeOf(spent.Started) + spent.Time);
        }

        DateTime TimeOf(long earlier) => now - Stopwatch.GetElapsedTime(earlier, timestamp);
    }

    /// <summary>Sends the last spans. Disposing the provider would wait five seconds for a collector that does not answer.</summary>
    public void Dispose()
    {
        if (_provider?.Shutdown(StopTimeoutMs) == true)
            _provider.Dispose();
        _source.Dispose();
    }

    private static void Describe(Activity span, Call call, StatusCode code)
    {
        span.SetTag("rpc.system", "grpc").SetTag("rpc.service", call.Policy.Service).SetTag("rpc.method", call.Policy.Name)
            .SetTag("rpc.grpc.status_code", (int)code).SetTag("client.address", call.Caller.Host);
        if (!call.Key.IsEmpty)
            span.SetTag("raft.key", AuditText.Of(call.Key.Span));
        if (ResponseFacts.RevisionOf(call.Response) is > 0 and var revision)
            span.SetTag("raft.revision", revision);
        if (call.Caller.MetLimits is { WaitedAt: { } waitedAt, Waited: var waited })
            span.SetTag("raft.limit.waited_at", waitedAt.Name).SetTag("raft.limit.wait_seconds", waited.TotalSeconds);
        if (call.Caller.MetLimits?.RefusedBy is { } refusedBy)
            span.SetTag("raft.limit.refused_by", refusedBy.Name);

        // OpenTelemetry's conventions count only these codes as errors of a server.
        if (code is StatusCode.Unknown or StatusCode.DeadlineExceeded or StatusCode.Unimplemented or StatusCode.Internal
            or StatusCode.Unavailable or StatusCode.DataLoss)
        {
            span.SetStatus(ActivityStatusCode.Error, code.ToString());
        }
    }
}
