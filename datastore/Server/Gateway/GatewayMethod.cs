// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf.Reflection;

namespace Raft.Server.Gateway;

/// <summary>A gRPC method that the gateway calls, and its endpoint.</summary>
internal sealed class GatewayMethod(MethodDescriptor method, IServiceProvider services)
{
    public MethodDescriptor Method => method;

    public string Path { get; } = $"/{method.Service.FullName}/{method.Name}";

    /// <summary>Whether the method sends its response in parts, through a <see cref="JsonListWriter"/>.</summary>
    public bool IsRange => method.InputType == Protocol.Etcd.RangeRequest.Descriptor;

    /// <summary>The endpoint. It is looked up on first use, when all endpoints have been registered.</summary>
    public Endpoint Endpoint => field ??= services.GetRequiredService<EndpointDataSource>().Endpoints
        .OfType<RouteEndpoint>()
        .First(endpoint => endpoint.RoutePattern.RawText == Path);

    /// <summary>Returns the target that serves a request (see <see cref="GatewayRoutes.Select"/>).</summary>
    public GatewayMethod For(string json) =>
        GatewayRoutes.Select(method, json) is var selected && selected == method ? this : new(selected, services);
}
