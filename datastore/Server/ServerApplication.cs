// SPDX-License-Identifier: Apache-2.0

using Grpc.AspNetCore.Server;
using Grpc.AspNetCore.Server.Model;
using Grpc.Reflection;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Raft.Protocol.Etcd;
using Raft.Server.Api;
using Raft.Server.Api.Administration;
using Raft.Server.Api.Archiving;
using Raft.Server.Api.Common;
using Raft.Server.Api.Coordination;
using Raft.Server.Api.Gateway;
using Raft.Server.Api.Keys;
using Raft.Server.Api.Leases;
using Raft.Server.Api.Restoring;
using Raft.Server.Api.Watching;
using Raft.Server.Calls.Admission.Reads;
using Raft.Server.Calls.Admission.Requests;
using Raft.Server.Calls.Admission.Responses;
using Raft.Server.Calls.Admission.Watches;
using Raft.Server.Calls.Admission.Writes;
using Raft.Server.Calls.Authentication;
using Raft.Server.Calls.Metrics;
using Raft.Server.Calls.Pipeline;
using Raft.Server.Calls.Reports;
using Raft.Server.Calls.Tracing;
using Raft.Server.Connections;
using Raft.Server.Connections.Accepting;
using Raft.Server.Connections.Tls;
using Raft.Server.Lifecycle;
using Raft.Server.Lifecycle.Running;
using Raft.Server.Lifecycle.Stopping;
using Raft.Server.Limits;
using Raft.Server.Logs;
using Raft.Server.Logs.Audit;
using Raft.Server.Monitoring.Health;
using Raft.Server.Monitoring.Metrics;
using Raft.Server.Settings;
using Raft.Transport;

namespace Raft.Server;

/// <summary>Builds the web application of a member: services, middleware and endpoints.</summary>
internal static class ServerApplication
{
    /// <summary>
    /// The margin added to the size limit for restore messages, in bytes, because the original cluster may have accepted larger requests.
    /// </summary>
    private const int RestoreMarginBytes = 16 << 20;

    /// <exception cref="CertificateException">A certificate file cannot be used.</exception>
    /// <exception cref="CannotStartException">The key for signed tokens cannot be used.</exception>
    public static WebApplication Build(ServerOptions options, ILogger startLogger)
    {
        // All settings come from ServerOptions. The other builders would read files and variables that are meant for another program.
        var builder = WebApplication.CreateEmptyBuilder(new() { ContentRootPath = AppContext.BaseDirectory });
        builder.WebHost.UseKestrelCore();
        Logging.Configure(builder.Logging, options);

        var clientCertificates = Load(
            options.ClientTls with { ClosesUntrusted = true }, "client",
            [.. options.ListenClientUrls, .. options.ListenClientHttpUrls, .. options.ListenMetricsUrls, .. options.AdvertiseClientUrls]);
        var peerCertificates = Load(options.PeerTls, "peer", [.. options.ListenPeerUrls, .. options.AdvertisePeerUrls]);
        var tokens = CreateTokens(options, startLogger);

        var listenSockets = new ListenSockets(options.DeadClientTimeout, TimeProvider.System);
        builder.Services.AddSingleton(listenSockets);
        builder.WebHost.UseSockets(sockets =>
        {
            sockets.MaxReadBufferSize = options.Memory.SocketBufferBytes;
            sockets.Backlog = ushort.MaxValue; // the kernel applies its own maximum
            sockets.CreateBoundListenSocket = listenSockets.Create;
        });
        CertificateFiles[] certificates = [.. new[] { clientCertificates, peerCertificates }.OfType<CertificateFiles>()];
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            foreach (var files in certificates)
                files.Refused = kestrel.ApplicationServices.GetRequiredService<AuditLog>().AddRefusal;
            ListenerConfiguration.Configure(kestrel, options, clientCertificates, peerCertificates);
        });
        builder.Services.AddHostedService(_ => new OpenConnectionCheck(certificates, TimeProvider.System));
        builder.Services.AddSingleton<IMemoryPoolFactory<byte>>(_ => new BlockPool(options.Memory.IdleBufferBytes));
        builder.Services.AddSingleton(new PeerCertificates(peerCertificates));
        builder.Services.AddSingleton(tokens);
        AddServices(builder.Services, options);

        var app = builder.Build();
        MapEndpoints(app, options);
        app.CreateRequestPathAtStart(builder.Services);
        return app;

        CertificateFiles? Load(TlsFiles files, string purpose, Uri[] urls)
        {
            var directory = Path.Combine(options.DataDirectory, Storage.DataDirectory.CertificatesName, purpose);
            files = SelfSignedCertificate.Provide(files, directory, urls, options.SelfSignedYears);
            return files.IsEnabled ? new CertificateFiles(files, startLogger, options.Tls) : null;
        }
    }

    private static ITokens CreateTokens(ServerOptions options, ILogger logger)
    {
        if (!options.AuthToken.IsSigned)
            return new SimpleTokens(options.AuthTokenTtl, TimeProvider.System);
        var tokens = new SignedTokens(options.AuthToken, TimeProvider.System);
        if (tokens.Warning is { } warning)
            logger.SettingNotice(warning);
        return tokens;
    }

    private static void AddServices(IServiceCollection services, ServerOptions options)
    {
        services.AddRoutingCore();
        services.AddSingleton(options);
        services.AddSingleton(TimeProvider.System);
        services.AddCors();
        services.AddSingleton<PasswordHashing>();
        services.AddSingleton<AuthGate>();
        services.AddSingleton<RenewalLog>();
        services.AddSingleton<CallerAuthenticator>();
        services.AddSingleton<AuthService>();
        services.AddSingleton<MemberHost>();
        services.AddSingleton<StopSignals>();
        services.AddSingleton<StopProgress>();
        services.AddSingleton<GracefulStop>();
        services.AddSingleton<CallerAccounts>();
        services.AddSingleton(new LimitTable(options));
        services.AddSingleton<LimitLog>();
        services.AddSingleton<LimitMetrics>();
        services.AddSingleton<MemoryLoan>();
        services.AddSingleton(static provider =>
        {
            var (callers, host) = (provider.GetRequiredService<CallerAuthenticator>(), provider.GetRequiredService<MemberHost>());
            return new CallLimiter(provider.GetRequiredService<CallerAccounts>(), context => callers.FindUser(host.Running, context));
        });
        services.AddSingleton<RequestBudget>();
        services.AddSingleton<MetadataAdmission>();
        services.AddSingleton<ResponseBudget>();
        services.AddSingleton(provider =>
        {
            var host = provider.GetRequiredService<MemberHost>();
            return new ReadScheduler(
                provider.GetRequiredService<LimitTable>(), provider.GetRequiredService<ResponseBudget>(), TimeProvider.System,
                () => host.Running?.Node.Status.Consensus.Commit.Value ?? 0);
        });
        services.AddSingleton<WriteMeter>();
        services.AddSingleton<WriteGate>();
        services.AddSingleton<LoadTable>();
        services.AddSingleton<CallAccounting>();
        services.AddSingleton<WatchScheduler>();
        services.AddSingleton<RenewalLimiter>();
        services.AddSingleton<SnapshotExports>();
        services.AddSingleton<Readiness>();
        services.AddHostedService<StartupNotifier>();
        services.AddSingleton<ServerMetrics>();
        services.AddSingleton<GrpcMetrics>();
        services.AddSingleton<ConnectionMetrics>();
        services.AddSingleton<SocketTransportFactory>();
        services.AddSingleton<ConnectionLimiter>();
        services.AddSingleton<IConnectionListenerFactory>(static provider => provider.GetRequiredService<ConnectionLimiter>());
        services.AddSingleton(static provider => provider.GetRequiredService<CallerAccounts>().Silent);
        services.AddSingleton<SilentConnectionRelief>();
        services.AddHostedService(static provider => provider.GetRequiredService<SilentConnectionRelief>());
        services.AddSingleton<HandshakeTurns>();
        services.AddSingleton<AcceptedConnections>();
        services.AddHostedService<ClientRedirection>();
        services.AddSingleton<IHandshakeHold, HandshakeHold>();
        services.AddSingleton<ErrorConverter>();
        services.AddSingleton<AuditLog>();
        services.AddSingleton<CallAudit>();
        services.AddSingleton<CallTracer>();
        services.AddSingleton<CallEntry>();
        services.AddSingleton<CallReports>();
        services.AddSingleton<StartGate>();
        services.AddSingleton<MethodGuard>();
        services.AddSingleton<Proposer>();
        services.AddSingleton<KvService>();
        services.AddSingleton<MemberStatusService>();
        services.AddSingleton<ArchiveService>();
        services.AddSingleton<StreamedRestore>();
        services.AddSingleton<ForcedCluster>();
        services.AddSingleton<LeaseService>();
        services.AddSingleton<Lease.LeaseBase>(static provider => provider.GetRequiredService<LeaseService>());
        services.AddSingleton<CoordinationCalls>();
        services.AddSingleton<WatchService>();
        services.AddSingleton<LockService>();
        services.AddSingleton<ElectionService>();
        services.AddSingleton<ClusterService>();
        services.AddSingleton<MaintenanceService>();
        services.AddSingleton<MigrationService>();
        services.AddSingleton<StandbyService>();
        services.AddSingleton<SessionsService>();
        services.AddSingleton<PasswordsService>();
        services.AddSingleton<TenantsService>();
        services.AddSingleton<RevisionsService>();
        services.AddSingleton<GrpcHealthService>();
        services.AddSingleton<BootstrapService>();
        services.Configure<HostOptions>(host => host.ShutdownTimeout = Timeout.InfiniteTimeSpan); // GracefulStop has the timeout
        services.AddPeerEndpoint();
        services.AddGrpc(grpc =>
        {
            grpc.MaxReceiveMessageSize = options.ReceivedBytesMax;
            grpc.MaxSendMessageSize = null;
            grpc.IgnoreUnknownServices = true; // see UnimplementedMethods
        })
            .AddServiceOptions<BootstrapService>(service => service.MaxReceiveMessageSize = options.ReceivedBytesMax + RestoreMarginBytes)
            .AddServiceOptions<GrpcHealthService>(LimitLibraryRequests)
            .AddServiceOptions<ReflectionServiceImpl>(LimitLibraryRequests)
            .AddServiceOptions<ReflectionV1ServiceImpl>(LimitLibraryRequests);
        services.AddReflection();
        services.RemoveAll(typeof(IServiceMethodProvider<>));
        services.AddSingleton(typeof(IServiceMethodProvider<>), typeof(UntypedMethodProvider<>));
    }

    /// <summary>
    /// Limits the request size of a service whose message types come from a library. The library's parsers can take quadratic time for
    /// unknown fields and repeated oneof fields. Valid health and reflection requests contain only a few names.
    /// </summary>
    private static void LimitLibraryRequests(GrpcServiceOptions service) => service.MaxReceiveMessageSize = 1024;

    private static void MapEndpoints(WebApplication app, ServerOptions options)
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
