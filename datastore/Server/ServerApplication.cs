// SPDX-License-Identifier: Apache-2.0

using Raft.Server.Api;
using Raft.Server.Calls.Admission;
using Raft.Server.Calls.Authentication;
using Raft.Server.Calls.Pipeline;
using Raft.Server.Calls.Reports;
using Raft.Server.Connections;
using Raft.Server.Lifecycle;
using Raft.Server.Lifecycle.Stopping;
using Raft.Server.Limits;
using Raft.Server.Logs;
using Raft.Server.Logs.Audit;
using Raft.Server.Monitoring;
using Raft.Server.Settings;

namespace Raft.Server;

/// <summary>Builds the web application of a member from its layers, the lowest first.</summary>
internal static class ServerApplication
{
    /// <exception cref="Connections.Tls.CertificateException">A certificate file cannot be used.</exception>
    /// <exception cref="CannotStartException">The key for signed tokens cannot be used.</exception>
    public static WebApplication Build(ServerOptions options, ILogger startLogger)
    {
        // All settings come from ServerOptions. The other builders would read files and variables that are meant for another program.
        var builder = WebApplication.CreateEmptyBuilder(new() { ContentRootPath = AppContext.BaseDirectory });
        var services = builder.Services;
        services.AddSingleton(options);
        services.AddSingleton(TimeProvider.System);
        services.AddLimits(options);
        builder.AddConnections(options, startLogger);
        Logging.Configure(builder.Logging, options);
        services.AddAuditLog();
        services.AddMember();
        services.AddGracefulStop();
        services.AddCallerAuthentication(options, startLogger);
        services.AddAdmission();
        services.AddCallReports();
        services.AddCallPipeline(options);
        services.AddMonitoring();
        services.AddApi(options);

        var app = builder.Build();
        app.MapEndpoints(options);
        app.CreateRequestPathAtStart(services);
        return app;
    }
}
