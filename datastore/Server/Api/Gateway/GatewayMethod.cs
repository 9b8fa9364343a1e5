// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using Google.Protobuf.Reflection;
using Raft.Server.Calls;
using Raft.Server.Calls.Methods;
using Raft.Server.Calls.Metrics;
using Raft.Server.Calls.Reports;

namespace Raft.Server.Api.Gateway;

/// <summary>A gRPC method that the gateway calls, and its endpoint.</summary>
internal sealed class GatewayMethod(MethodDescriptor method, IServiceProvider services)
{
    public MethodDescriptor Method => method;

    public MethodPolicy Policy { get; } = MethodTable.Get(method.Service.FullName, method.Name);

    public string Path { get; } = $"/{method.Service.FullName}/{method.Name}";

    /// <summary>Whether the method sends its response in parts, through a <see cref="JsonListWriter"/>.</summary>
    public bool IsRange => method.InputType == Protocol.Etcd.RangeRequest.Descriptor;

    /// <summary>The endpoint. It is looked up on first use, when all endpoints have been registered.</summary>
    public Endpoint Endpoint => field ??= services.GetRequiredService<EndpointDataSource>().Endpoints
        .OfType<RouteEndpoint>()
        .First(endpoint => endpoint.RoutePattern.RawText == Path);

    /// <summary>Creates the gRPC call for a request. As in etcd, the metrics count it only once it has a valid message.</summary>
    public LocalCall CreateCall(HttpContext outer)
    {
        var (call, reports) = (Call.Of(outer), services.GetRequiredService<CallReports>());
        call.Policy = Policy;
        MethodMetrics? metrics = null;
        return new(outer, Endpoint, Path, IsRange ? new JsonListWriter(outer) : null)
        {
            Starting = (context, message) =>
            {
                (call.Started, metrics) = (Stopwatch.GetTimestamp(), services.GetRequiredService<GrpcMetrics>().Find(Endpoint));
                metrics?.Start(context);

                // Streamed requests are counted as they are read.
                if (!method.IsClientStreaming)
                {
                    metrics?.Received(message.CalculateSize());
                }
            },
            Ended = context => reports.End(call, context, metrics),
        };
    }

    /// <summary>Returns the target that serves a request (see <see cref="GatewayRoutes.Select"/>).</summary>
    public GatewayMethod For(string json) =>
        GatewayRoutes.Select(method, json) is var selected && selected == method ? this : new(selected, services);
}
