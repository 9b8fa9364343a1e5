// SPDX-License-Identifier: Apache-2.0

using Raft.Server.Api.Administration;
using Raft.Server.Api.Archiving;
using Raft.Server.Api.Coordination;
using Raft.Server.Api.Gateway;
using Raft.Server.Api.Keys;
using Raft.Server.Api.Leases;
using Raft.Server.Api.Restoring;
using Raft.Server.Api.Watching;
using Raft.Server.Connections;
using Raft.Server.Monitoring.Health;
using Raft.Server.Monitoring.Metrics;
using Raft.Server.Settings;

namespace Raft.Server.Api;

internal static class ApiRegistration
{
    public static void AddApi(this IServiceCollection services, ServerOptions options)
    {
        services.AddRoutingCore();
        services.AddCors();
        services.AddSingleton<KvService>();
        services.AddSingleton<SessionsService>();
        services.AddSingleton<WatchService>();
        services.AddSingleton<ArchiveService>();
        services.AddLeases();
        services.AddCoordination();
        services.AddAdministration();
        services.AddRestoring(options);
        services.AddReflection();
    }

    /// <summary>Assigns each endpoint to its listeners.</summary>
    public static void MapEndpoints(this WebApplication app, ServerOptions options)
    {
        var clients = app.MapGroup("").ServeOn(Listeners.Client);
        clients.MapGrpcService<KvService>();
        clients.MapGrpcService<WatchService>();
        clients.MapGrpcService<LeaseService>();
        clients.MapGrpcService<LockService>();
        clients.MapGrpcService<ElectionService>();
        clients.MapGrpcService<ClusterService>();
        clients.MapGrpcService<MaintenanceService>();
        clients.MapGrpcService<MigrationService>();
        clients.MapGrpcService<StandbyService>();
        clients.MapGrpcService<SessionsService>();
        clients.MapGrpcService<MemberStatusService>();
        clients.MapGrpcService<ArchiveService>();
        clients.MapGrpcService<AuthService>();
        clients.MapGrpcService<PasswordsService>();
        clients.MapGrpcService<TenantsService>();
        clients.MapGrpcService<RevisionsService>();
        clients.MapGrpcService<GrpcHealthService>();
        clients.MapGrpcReflectionService();

        var http = options.ListenClientHttpUrls.Count > 0 ? Listeners.ClientHttp : Listeners.Client;
        if (options.ServesGateway)
        {
            app.MapGroup("").ServeOn(http).ProtectFromBrowsers(options).MapGateway();
        }

        var peers = app.MapGroup("").ServeOn(Listeners.Peer);
        peers.MapGrpcService<BootstrapService>();
        peers.MapMembers();

        var probes = app.MapGroup("").ServeOn(http | Listeners.Metrics).ProtectFromBrowsers(options);
        probes.MapHealth();
        probes.MapVersion().ServeOn(http | Listeners.Metrics | Listeners.Peer);
        probes.MapMetrics();
    }
}
