// SPDX-License-Identifier: Apache-2.0

using Microsoft.Extensions.Logging.Console;
using Raft.Server.Settings;

namespace Raft.Server.Logs;

/// <summary>Configures logging: one line per message, with a UTC timestamp, as text or JSON.</summary>
internal static class Logging
{
    private const string TimestampFormat = "yyyy-MM-ddTHH:mm:ss.fffZ";

    public static void Configure(ILoggingBuilder logging, ServerOptions options)
    {
        if (options.LogAsJson)
        {
            logging.AddJsonConsole(json => (json.UseUtcTimestamp, json.TimestampFormat) = (true, TimestampFormat));
        }
        else
        {
            logging.AddSimpleConsole(line =>
            {
                (line.SingleLine, line.UseUtcTimestamp, line.TimestampFormat) = (true, true, TimestampFormat + " ");
                line.ColorBehavior = options.LogOutputs is ["default"] ? LoggerColorBehavior.Default : LoggerColorBehavior.Disabled;
            });
            logging.ClearProviders().Services.AddSingleton<ConsoleLoggerProvider>().AddSingleton<ILoggerProvider, EscapingLoggerProvider>();
        }

        // A call that logs must not wait for an output that is not being read, which the audit log can fill within moments.
        logging.Services.Configure<ConsoleLoggerOptions>(static console => console.QueueFullMode = ConsoleLoggerQueueFullMode.DropWrite);

        logging.SetMinimumLevel(options.LogLevel)
            .AddFilter("Microsoft", LogLevel.Warning)
            .AddFilter("Microsoft.AspNetCore.Server.Kestrel", LogLevel.Error)
            .AddFilter("Grpc", LogLevel.Warning)

            // The host would log its failures with a stack trace. ProcessExit reports them.
            .AddFilter("Microsoft.Extensions.Hosting.Internal.Host", LogLevel.None)

            // Disable this category, because it makes ASP.NET Core allocate an Activity for every request.
            .AddFilter("Microsoft.AspNetCore.Hosting.Diagnostics", LogLevel.None)

            // Suppress the error that gRPC logs whenever a client closes its connection. ErrorConverter logs unexpected errors.
            .AddFilter("Grpc.AspNetCore.Server.ServerCallHandler", LogLevel.None);
    }
}
