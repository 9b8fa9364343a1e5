// SPDX-License-Identifier: Apache-2.0

using System.Runtime.InteropServices;
using Raft.Server.Lifecycle.Running;
using Raft.Server.Logs;
using Raft.Server.Settings;
using Raft.Storage.Ordered;

namespace Raft.Server.Lifecycle.Stopping;

/// <summary>Logs the failure that ends the process, provides its exit code, and ends a stop that hangs. Thread-safe.</summary>
internal sealed class ProcessExit(ServerOptions options)
{
    private static readonly TimeSpan StopMargin = TimeSpan.FromSeconds(10);

    private readonly Lock _reporting = new();

    /// <summary>The member, once it exists.</summary>
    public MemberHost? Host { get; set; }

    /// <summary>The code of the first failure, or 0.</summary>
    public int Code { get; private set; }

    /// <summary>
    /// Logs a failure, unless it only follows from an earlier one, and limits the time that the process has left to stop.
    /// </summary>
    /// <param name="hasStarted">Whether the member was running.</param>
    public void Begin(Exception error, bool hasStarted)
    {
        lock (_reporting)
        {
            if (Code != 0)
            {
                return;
            }

            Code = ExitCodes.CannotStart; // remains if there is no memory for the diagnosis
            var diagnosis = ExitDiagnosis.Of(error, options, Host?.Identity?.MemberId, hasStarted);
            Code = diagnosis.ExitCode;

            // Only disposing a factory waits for its messages, and the other factories may never be disposed.
            using var loggers = LoggerFactory.Create(logging => Logging.Configure(logging, options));
            var logger = loggers.CreateLogger("Raft.Server");
            logger.FailureTrace(error);
            if (hasStarted)
            {
                logger.Failed(diagnosis.Message);
            }
            else
            {
                logger.CannotStart(diagnosis.Message);
            }

            new Thread(EndIfStuck) { IsBackground = true, Name = "exit" }.Start();
        }
    }

    /// <summary>Limits the time of a graceful stop. Its own thread keeps watch, because the thread pool may be what hangs.</summary>
    public void WatchStop(StopProgress progress) =>
        new Thread(() => EndHangingStop(progress)) { IsBackground = true, Name = "stop" }.Start();

    /// <summary>Ends the process after an exception that nothing has caught. An orderly stop could wait for the failed thread.</summary>
    public bool Abort(Exception error)
    {
        try
        {
            Begin(error, hasStarted: Host?.Running is not null);
        }
        finally
        {
            End();
        }

        return true;
    }

    /// <summary>
    /// Ends the process at once if it gets SIGTERM before the result is disposed. The host listens for signals only once the member runs,
    /// and until then, process 1 of a container would ignore them.
    /// </summary>
    public IDisposable EndOnSignal() => PosixSignalRegistration.Create(PosixSignal.SIGTERM, _ => End());

    /// <summary>Call this last. A call or a rewrite that has outlasted the member keeps RocksDB's threads running.</summary>
    public void EndIfStoreIsOpen()
    {
        if (RocksStore.IsAnyOpen)
        {
            End();
        }
    }

    [DllImport("libc", EntryPoint = "_exit")]
    private static extern void ExitAtOnce(int code);

    /// <summary>A failed disk can block any thread, including all of the thread pool, and with them an orderly stop.</summary>
    private void EndIfStuck()
    {
        Thread.Sleep(options.ShutdownTimeout + StopMargin);
        End();
    }

    private void EndHangingStop(StopProgress progress)
    {
        var limit = options.ShutdownDelay + options.ShutdownTimeout + StopMargin;
        Thread.Sleep((int)Math.Min(limit.TotalMilliseconds, int.MaxValue));
        using (var loggers = LoggerFactory.Create(logging => Logging.Configure(logging, options)))
        {
            loggers.CreateLogger("Raft.Server").StopHangs(progress.Step, limit);
        }

        Host?.SaveStore();
        End();
    }

    /// <summary>Like a crash, which the data survives. A normal exit would destroy RocksDB's statics under its running threads.</summary>
    private void End()
    {
        if (OperatingSystem.IsWindows())
        {
            Environment.Exit(Code);
        }

        ExitAtOnce(Code);
    }
}
