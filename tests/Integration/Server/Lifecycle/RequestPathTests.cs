// SPDX-License-Identifier: Apache-2.0

using Grpc.AspNetCore.Server;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Raft.Server.Tests.Lifecycle;

public sealed class RequestPathTests
{
    [Fact]
    public async Task A_service_that_cannot_be_created_stops_the_start()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder.Services.AddRoutingCore().AddSingleton<RequestPathTests>(_ => throw new NotSupportedException());
        await using var app = builder.Build();
        app.CreateRequestPathAtStart(builder.Services);

        await Assert.ThrowsAsync<NotSupportedException>(() => app.StartAsync(TestContext.Current.CancellationToken));
    }

    /// <summary>gRPC creates an unregistered service for each call, so the start would not notice a failure.</summary>
    [Fact]
    public async Task Every_gRPC_service_is_created_once()
    {
        await using var server = await InProcessServer.StartAsync();
        var services = server.Application.Services;
        var types = services.GetRequiredService<EndpointDataSource>().Endpoints
            .Select(endpoint => endpoint.Metadata.GetMetadata<GrpcMethodMetadata>()?.ServiceType).OfType<Type>().Distinct().ToList();

        Assert.NotEmpty(types);
        Assert.All(types, type => Assert.Same(services.GetRequiredService(type), services.GetRequiredService(type)));
    }
}
