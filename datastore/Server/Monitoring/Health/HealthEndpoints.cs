// SPDX-License-Identifier: Apache-2.0

using System.Text.Json.Serialization;
using Grpc.Core;
using Grpc.Health.V1;
using Raft.Node;
using Raft.Server.Calls.Wire;
using Raft.Server.Lifecycle;
using Raft.Server.Lifecycle.Running;
using Raft.Server.Settings;

namespace Raft.Server.Monitoring.Health;

/// <summary>Serves <c>/health</c>, <c>/livez</c>, <c>/readyz</c> and <c>/version</c> in etcd's response formats.</summary>
internal static class HealthEndpoints
{
    public static void MapHealth(this IEndpointRouteBuilder endpoints)
    {
        var metrics = endpoints.ServiceProvider.GetRequiredService<Monitoring.Metrics.ServerMetrics>();

        // The query parameters match etcd's. Liveness probes set serializable=true, because a restart does not help a member that has no
        // leader.
        endpoints.MapGet("/health", (Readiness readiness, string[] exclude, bool serializable = false) =>
        {
            var problem = readiness.GetHealthError(exclude, serializable);
            (problem is null ? metrics.HealthSuccesses : metrics.HealthFailures).Add(1);
            return Results.Json(
                new HealthResponse(problem is null ? "true" : "false", problem ?? ""), HealthJson.Default.HealthResponse,
                statusCode: GetStatusCode(problem));
        });
        var checks = endpoints.ServiceProvider.GetRequiredService<Readiness>();
        endpoints.MapChecks("/livez", checks.LivenessChecks);
        endpoints.MapChecks("/readyz", checks.ReadinessChecks);

        // Serve this check only at /readyz/follows_leader. It is left out of the aggregate /readyz, because etcd has no such check.
        // With ?voter, it also fails on a learner.
        endpoints.MapGet("/readyz/follows_leader", (HttpContext context) => RespondAsync(
            context, context.Request.Query.ContainsKey("voter") ? [checks.FollowsLeader, checks.NonLearner] : [checks.FollowsLeader], []));

        // etcd includes this check in /readyz. Here, that would block scripts that wait for a learner to be ready before they promote it.
        endpoints.MapCheck("/readyz", checks.NonLearner);
    }

    public static IEndpointConventionBuilder MapVersion(this IEndpointRouteBuilder endpoints) =>
        endpoints.MapGet("/version", (MemberHost host, ServerOptions options) => Results.Json(
            new VersionResponse(
                options.EtcdVersion.Server, options.EtcdVersion.Cluster, Storage: options.EtcdVersion.Cluster, ProductVersion.Own,
                GetDowngrade(host.Running)),
            HealthJson.Default.VersionResponse));

    /// <summary>Maps one endpoint that runs all checks, plus one endpoint per check.</summary>
    private static void MapChecks(this IEndpointRouteBuilder endpoints, string path, IReadOnlyList<HealthCheck> checks)
    {
        endpoints.MapGet(path, (HttpContext context, string[] exclude) => RespondAsync(context, checks, exclude));
        foreach (var check in checks)
        {
            endpoints.MapCheck(path, check);
        }
    }

    private static void MapCheck(this IEndpointRouteBuilder endpoints, string path, HealthCheck check) =>
        endpoints.MapGet($"{path}/{check.Name}", (HttpContext context) => RespondAsync(context, [check], excluded: []));

    private static async Task RespondAsync(HttpContext context, IReadOnlyList<HealthCheck> checks, string[] excluded)
    {
        var (isHealthy, text) = await HealthCheck.RunAsync(
            checks, excluded, context.Request.Query.ContainsKey("verbose"), context.RequestAborted);
        context.Response.StatusCode = isHealthy ? StatusCodes.Status200OK : StatusCodes.Status503ServiceUnavailable;
        context.Response.ContentType = "text/plain; charset=utf-8";
        await context.Response.WriteAsync(text);
    }

    private static string? GetDowngrade(RunningMember? member)
    {
        using var view = member?.Store.OpenView();
        return view?.Downgrade is { Enabled: true } downgrade ? downgrade.TargetVersion : null;
    }

    private static int GetStatusCode(string? problem) =>
        problem is null ? StatusCodes.Status200OK : StatusCodes.Status503ServiceUnavailable;
}

/// <summary>Implements grpc.health.v1.Health. It supports only the empty service name, which refers to the server as a whole.</summary>
internal sealed class GrpcHealthService(Readiness readiness, StopSignals signals) : Grpc.Health.V1.Health.HealthBase
{
    public override Task<HealthCheckResponse> Check(HealthCheckRequest request, ServerCallContext context) =>
        request.Service.Length > 0
            ? throw new RpcException(new Status(StatusCode.NotFound, "unknown service"))
            : Task.FromResult(Now());

    public override async Task Watch(
        HealthCheckRequest request, IServerStreamWriter<HealthCheckResponse> responseStream, ServerCallContext context)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, signals.Announced);
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
        HealthCheckResponse? last = null;
        try
        {
            do
            {
                var now = Now();
                if (!now.Equals(last))
                {
                    await responseStream.WriteAsync(now, context.CancellationToken);
                    last = now;
                }
            }
            while (await timer.WaitForNextTickAsync(ended.Token));
        }
        catch (OperationCanceledException)
        {
            // Report an error only on shutdown. Any other cancellation came from the client.
            if (signals.Announced.IsCancellationRequested)
            {
                throw RpcErrors.Create(NodeError.Stopped);
            }
        }
    }

    private HealthCheckResponse Now() => new()
    {
        Status = (readiness.GetReadinessError() ?? readiness.StandbyError) is null
            ? HealthCheckResponse.Types.ServingStatus.Serving
            : HealthCheckResponse.Types.ServingStatus.NotServing,
    };
}

/// <summary>The <c>/health</c> response. As in etcd, Health is the string "true" or "false".</summary>
internal sealed record HealthResponse(string Health, string Reason);

/// <summary>The <c>/version</c> response. If a downgrade is enabled, the Downgrade field contains its target version.</summary>
internal sealed record VersionResponse(string Etcdserver, string Etcdcluster, string Storage, string Raft, string? Downgrade);

/// <summary>Source-generated JSON serializers for the responses.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(HealthResponse))]
[JsonSerializable(typeof(VersionResponse))]
internal sealed partial class HealthJson : JsonSerializerContext;
