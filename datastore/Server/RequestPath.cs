// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server;

/// <summary>
/// Creates everything that calls need before the ports open. A failure then stops the start. If it were left to the first call, the member
/// would report that it is ready, and fail each call.
/// </summary>
internal static class RequestPath
{
    /// <summary>Call this after all endpoints have been mapped.</summary>
    public static void CreateRequestPathAtStart(this WebApplication app, IServiceCollection registered)
    {
        // A source builds new endpoints for each reader, but routing must return those for which the pipelines exist.
        var sources = ((IEndpointRouteBuilder)app).DataSources;
        Endpoint[] endpoints = [.. sources.SelectMany(static source => source.Endpoints)];
        sources.Clear();
        sources.Add(new DefaultEndpointDataSource(endpoints));

        app.Use(next =>
        {
            foreach (var type in registered.Select(static service => service.ServiceType).Where(IsOwn))
            {
                _ = app.Services.GetRequiredService(type);
            }

            return new RequestPipeline(app, endpoints, next).ServeAsync;
        });
    }

    private static bool IsOwn(Type type) => type.Namespace?.StartsWith($"{nameof(Raft)}.", StringComparison.Ordinal) == true;
}
