// SPDX-License-Identifier: Apache-2.0

using System.Runtime.ExceptionServices;
using Raft.Client.Connections;
using Raft.Server;
using Raft.Server.Api.Restoring;
using Raft.Server.Commands;
using Raft.Server.Commands.Snapshots;
using Raft.Server.Connections;
using Raft.Server.Lifecycle;
using Raft.Server.Lifecycle.Running;
using Raft.Server.Lifecycle.Starting;
using Raft.Server.Lifecycle.Stopping;
using Raft.Server.Logs;
using Raft.Server.Settings;
using Raft.Server.Upkeep.Memory;
using Raft.Storage;

HomeDirectory.ProvideIfMissing();
if (args is [TenantCommands.Name, ..])
{
    return await new TenantCommands(Environment.GetEnvironmentVariable, Console.Out, Console.Error).RunAsync(args);
}

if (args is [KeyHistoryCommand.Name, ..])
{
    return await new KeyHistoryCommand(Environment.GetEnvironmentVariable, Console.Out, Console.Error).RunAsync(args);
}

if (args is [ValueCommands.Put or ValueCommands.Get, ..])
{
    return await new ValueCommands(Environment.GetEnvironmentVariable, Console.Out, Console.Error).RunAsync(args);
}

if (SnapshotArguments.Normalize(args) is { } rest)
{
    return await SnapshotCommands.RunAsync(rest, Environment.GetEnvironmentVariable, Console.Out, Console.Error);
}

var (options, exitCode) = OptionsReader.Read(args, Environment.GetEnvironmentVariable, Console.Error);
if (options is null)
{
    return exitCode;
}

if (!LogWriter.TryInstall(options.LogOutputs))
{
    return OptionsReader.BadSettings;
}

var exit = new ProcessExit(options);
using var earlySignals = exit.EndOnSignal();
ExceptionHandling.SetUnhandledExceptionHandler(exit.Abort);

if (options.UsesPortableFiles)
{
    DataDirectory.UsePortableFiles();
}

// Keep a second worker on a single core, so that one disk access does not delay all other requests.
ThreadPool.SetMinThreads(Math.Max(2, Environment.ProcessorCount), completionPortThreads: 1);

var startLoggers = LoggerFactory.Create(logging => Logging.Configure(logging, options));
var startLogger = startLoggers.CreateLogger("Raft.Server");
foreach (var notice in options.Notices)
{
    startLogger.SettingNotice(notice);
}

foreach (var variable in OptionsReader.FindUnknownVariables(Environment.GetEnvironmentVariables().Keys.Cast<string>()))
{
    startLogger.UnknownVariable(variable);
}

ProcessMemory.Configure();
ProcessMemory.PostponeCollections();
var idleMemory = new IdleMemory(new ProcessHeap(), pauseMax: options.HeartbeatInterval, () => exit.Host?.Running?.Requests ?? 0);
using var idleTimer = new Timer(_ => idleMemory.Check(), state: null, IdleMemory.Interval, IdleMemory.Interval);
var memory = options.Memory;
startLogger.MemoryDivided(memory.TotalBytes >> 20, memory.CacheBytes >> 20, memory.WriteBytes >> 20);
if (memory.TotalBytes < MemoryLimits.MinimumBytes)
{
    startLogger.MemoryBelowMinimum(memory.TotalBytes >> 20, MemoryLimits.MinimumBytes >> 20);
}

try
{
    ExistingData.Check(options);
    await using var app = ServerApplication.Build(options, startLogger);
    await ServeAsync(app, options, exit, earlySignals);
}
catch (Exception error)
{
    exit.Begin(error, hasStarted: exit.Host is not null);
}

startLoggers.Dispose(); // waits for its messages
exit.EndIfStoreIsOpen();
return exit.Code;

static async Task ServeAsync(WebApplication app, ServerOptions options, ProcessExit exit, IDisposable earlySignals)
{
    var host = exit.Host = app.Services.GetRequiredService<MemberHost>();
    host.Failed = error => exit.Begin(error, hasStarted: true);
    var stop = app.Services.GetRequiredService<GracefulStop>();
    var progress = app.Services.GetRequiredService<StopProgress>();
    var stopping = app.Lifetime.ApplicationStopping;
    stopping.Register(() => exit.WatchStop(progress));
    try
    {
        ListenCheck.Ensure(options);
        await host.StartAsync(CancellationToken.None);
        await app.Services.GetRequiredService<ForcedCluster>().RunAtStartAsync();
        await app.StartAsync();
        earlySignals.Dispose();
        await Task.Delay(Timeout.Infinite, stopping)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        await stop.RunAsync(app);
        progress.Step = "disposing of the services";

        // The application stops if one of these fails, but does not throw.
        var services = app.Services.GetServices<IHostedService>().OfType<BackgroundService>();
        if (services.Select(service => service.ExecuteTask?.Exception).FirstOrDefault(error => error is not null) is { } failure)
        {
            host.Fail(failure);
        }
    }
    catch (OperationCanceledException) when (stopping.IsCancellationRequested)
    {
        // The member stopped before the process started listening.
    }
    catch (Exception error)
    {
        exit.Begin(error, hasStarted: false); // before the disposal, which may fail or block for the same reason
    }
}
