// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using Grpc.AspNetCore.Server;
using Grpc.Core;
using Microsoft.AspNetCore.Http.Features;
using Raft.Server.Api.Gateway;
using Raft.Server.Api.Keys;
using Raft.Server.Calls.Admission.Requests;
using Raft.Server.Calls.Methods;
using Raft.Server.Calls.Metrics;
using Raft.Server.Calls.Pipeline;
using Raft.Server.Calls.Wire;
using Raft.Server.Connections;

namespace Raft.Server;

/// <summary>
/// The middleware between routing and the endpoints. Each endpoint has its own pipeline, which is built from its metadata.
/// A request therefore passes only through the middleware that applies to it, without any metadata lookups.
/// </summary>
internal sealed class RequestPipeline
{
    private readonly ConcurrentDictionary<Endpoint, RequestDelegate> _pipelines = [];
    private readonly IApplicationBuilder _app;
    private readonly RequestDelegate _runEndpoint;
    private readonly RequestDelegate _notFound;

    /// <param name="runEndpoint">Runs the matched endpoint, or responds with status 404 if there is none.</param>
    public RequestPipeline(IApplicationBuilder app, IEnumerable<Endpoint> endpoints, RequestDelegate runEndpoint)
    {
        _app = app;
        _runEndpoint = runEndpoint;
        _notFound = Complete(
            app.New().Use(AnswerOptionsAsync).Use(UnimplementedMethods.RejectAsync).Use(Get<MetadataAdmission>().AdmitAsync));
        foreach (var endpoint in endpoints)
        {
            _pipelines[endpoint] = Build(endpoint);
        }
    }

    /// <summary>Routing adds endpoints of its own, such as the one for status 405.</summary>
    public Task ServeAsync(HttpContext context) => context.GetEndpoint() is { } endpoint
        ? _pipelines.GetOrAdd(endpoint, static (endpoint, self) => self.Build(endpoint), this)(context)
        : _notFound(context);

    /// <summary>HAProxy checks with OPTIONS, which etcd accepts for any path. The response has no CORS headers.</summary>
    private static Task AnswerOptionsAsync(HttpContext context, RequestDelegate next) =>
        HttpMethods.IsOptions(context.Request.Method) && context.Features.Get<ListenerFeature>() is { Listener: not Listeners.Peer }
            ? Task.CompletedTask
            : next(context);

    private RequestDelegate Build(Endpoint endpoint)
    {
        var listeners = endpoint.Metadata.GetMetadata<ListenerMetadata>()?.Listeners ?? Listeners.None;
        var method = endpoint.Metadata.GetMetadata<GrpcMethodMetadata>()?.Method;
        var metrics = Get<GrpcMetrics>().Find(endpoint);

        var pipeline = _app.New();
        pipeline.RequireListener(listeners, otherwise: _notFound);
        pipeline.UseBrowserProtection(endpoint);
        pipeline.UseGatewayWebSockets(endpoint);

        if (endpoint.Metadata.GetMetadata<MethodPolicy>() is { } policy)
        {
            var entry = Get<CallEntry>();
            pipeline.Use(next => context => entry.ServeAsync(context, next, policy, metrics));
        }

        pipeline.Use(Get<MetadataAdmission>().AdmitAsync);

        // Request streams do not need a permit, because gRPC reads their messages one at a time.
        if (method?.Type is MethodType.Unary or MethodType.ServerStreaming)
        {
            var requests = Get<RequestBudget>();
            pipeline.Use(next => context => requests.AdmitAsync(context, next, metrics));
            pipeline.Use(Get<StartGate>().AdmitAsync);
        }

        if (method is not null && Get<KvService>().FindFastPath(method) is { } fastPath)
        {
            pipeline.Use(fastPath.InvokeAsync);
        }

        if (method is { Name: nameof(KvService.RangeStream) } or { FullName: "/etcdserverpb.Watch/Watch" })
        {
            pipeline.Use(CallDeadline.HideFromGrpcAsync);
        }

        return Complete(pipeline);
    }

    private RequestDelegate Complete(IApplicationBuilder pipeline)
    {
        // Use the root service provider for all requests. There are no scoped services, and creating a scope would often cost more than
        // serving the request.
        var services = new ServiceProvidersFeature { RequestServices = _app.ApplicationServices };
        pipeline.Run(context =>
        {
            context.Features.Set<IServiceProvidersFeature>(services);
            return _runEndpoint(context);
        });
        return pipeline.Build();
    }

    private T Get<T>()
        where T : notnull =>
        _app.ApplicationServices.GetRequiredService<T>();
}
