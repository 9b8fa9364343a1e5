// SPDX-License-Identifier: Apache-2.0

using System.Net.Sockets;
using Raft.Server;
using Raft.Server.Administration;
using Raft.Server.Connections;
using Raft.Server.Lifecycle;
using Raft.Server.Options;
using Raft.Server.Restoring;
using Raft.Server.Snapshots;
using Raft.Server.Tls;
using Raft.Storage;
using Raft.Storage.Ordered;
using Raft.Transport;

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

if (options.UsesPortableFiles)
{
    DataDirectory.UsePortableFiles();
}

// Keep a second worker on a single core, so that one disk access does not delay all other requests.
ThreadPool.SetMinThreads(Math.Max(2, Environment.ProcessorCount), completionPortThreads: 1);

using var startLoggers = LoggerFactory.Create(logging => Logging.Configure(logging, options));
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
var memory = options.Memory;
startLogger.MemoryDivided(
    memory.TotalBytes >> 20, (memory.BlockCacheBytes + memory.VersionCacheBytes + memory.WriteBufferBytes) >> 20, memory.WriteBytes >> 20);
if (memory.TotalBytes < MemoryLimits.MinimumBytes)
{
    startLogger.MemoryBelowMinimum(memory.TotalBytes >> 20, MemoryLimits.MinimumBytes >> 20);
}

WebApplication app;
try
{
    ExistingData.Check(options);
    app = ServerApplication.Build(options, startLogger);
}
catch (Exception error) when (error is CertificateException or CannotStartException or IOException or UnauthorizedAccessException)
{
    startLogger.CannotStart(error.Message);
    return ExitCodes.CannotStart;
}

await using var disposing = app;
var host = app.Services.GetRequiredService<MemberHost>();
var endpoint = app.Services.GetRequiredService<PeerEndpoint>();
var stopping = app.Lifetime.ApplicationStopping;
stopping.Register(() =>
{
    // Transfer leadership before the ports close, so that clients find the new leader immediately.
    if (host.Failure is null && host.Running is { } member)
    {
        member.PrepareShutdownAsync(options.ShutdownTimeout / 2).GetAwaiter().GetResult();
    }

    endpoint.Close();
});

try
{
    ListenCheck.Ensure(options);
    await host.StartAsync(CancellationToken.None);
    await app.Services.GetRequiredService<ForcedCluster>().RunAtStartAsync();

    await app.RunAsync();
}
catch (Exception error) when (error.GetBaseException() is DllNotFoundException missing)
{
    startLogger.CannotStart($"librocksdb must be in the same directory as the program. {missing.Message}");
    return ExitCodes.CannotStart;
}
catch (OperationCanceledException) when (stopping.IsCancellationRequested)
{
    // The member stopped before the process started listening.
}
catch (Exception error) when (error is CannotStartException or DataDirectoryException or StoreException
    or Raft.Consensus.InvariantViolationException or Raft.Protocol.NewerDataException or IOException or SocketException)
{
    startLogger.CannotStart(error.Message);
    return ExitCodes.Of(error, otherwise: ExitCodes.CannotStart);
}

return host.Failure is { } failure ? ExitCodes.Of(failure, otherwise: ExitCodes.Failed) : 0;
