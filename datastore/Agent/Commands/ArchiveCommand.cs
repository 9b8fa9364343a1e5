// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using Raft.AgentApi;
using Raft.Client.Commands;

namespace Raft.Agent.Commands;

/// <summary>Archives the log, and takes a backup whenever no backup leads to its end, as the operator would.</summary>
internal static class ArchiveCommand
{
    public const string Name = "archive";

    private static readonly Option<string> Delay =
        Invocation.Setting("max-delay", "The time within which a write reaches the store. Default: 10s.");

    private static readonly TimeSpan StatusInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>The least time between two backups, in case they fail or the archiver has not found them yet.</summary>
    private static readonly TimeSpan BackupPause = TimeSpan.FromMinutes(1);

    public static Command Create() => new(Name, "Archive the log until stopped, and take a backup when the log needs one.") { Delay };

    public static async Task<int> RunAsync(Invocation call)
    {
        var delay = TimeArguments.ParseDuration(call.GetSetting(Delay) ?? "10s");
        if (delay < TimeSpan.FromSeconds(1))
            throw new FormatException("--max-delay must be at least 1s");

        // The archiver would retry forever after a mistake in the settings.
        using (var repository = call.OpenStore())
            await call.FindClustersAsync(repository);
        var (cluster, _) = await call.ReadPositionAsync();
        call.Terminal.Say($"Archiving the log of {cluster}");

        var runner = new TaskRunner(call.Terminal);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(call.Stop);
        var archiving = runner.DispatchAsync(new ArchiveTask(call.Store, cluster, call.Members, delay, Invocation.Schedule), ended.Token);
        var backingUp = BackUpWhenNeededAsync(call, runner, ended.Token);
        var first = await Task.WhenAny(archiving, backingUp, WatchStatusAsync(call, runner, ended.Token));
        await ended.CancelAsync();
        await Task.WhenAll(archiving, backingUp).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!call.Stop.IsCancellationRequested)
            await first;
        return 0;
    }

    private static async Task WatchStatusAsync(Invocation call, TaskRunner runner, CancellationToken stop)
    {
        var wasArchiving = false;
        using var timer = new PeriodicTimer(StatusInterval);
        while (await timer.WaitForNextTickAsync(stop))
        {
            // After a restore, the same addresses serve a new cluster. A supervisor restarts the command, which then finds the new ID.
            var status = runner.Status;
            if (status.Failure is { Reason: AgentFailureReason.MemberRejected } rejection)
                throw new AgentException(rejection.Reason, rejection.Message);

            var isArchiving = status.Archive?.State == ArchiverState.Archiving;
            if (isArchiving && !wasArchiving)
                call.Terminal.Say($"The times since {Terminal.Format(status.Archive!.RecoverableFrom)} can be restored");
            wasArchiving = isArchiving;
        }
    }

    private static async Task BackUpWhenNeededAsync(Invocation call, TaskRunner runner, CancellationToken stop)
    {
        using var timer = new PeriodicTimer(StatusInterval);
        while (await timer.WaitForNextTickAsync(stop))
        {
            if (runner.Status.Archive?.State is ArchiverState.AwaitingBackup or ArchiverState.Gap)
                await BackUpAsync(call, stop);
        }
    }

    private static async Task BackUpAsync(Invocation call, CancellationToken stop)
    {
        try
        {
            call.Terminal.Say("No backup leads to the end of the log; taking one");
            var (location, result) = await BackupCommand.TakeAsync(call);
            call.Terminal.Say(BackupCommand.Describe(location, result.Backup!));
        }
        catch (Exception error) when (!stop.IsCancellationRequested)
        {
            call.Terminal.Say($"warning: the backup has failed, and will be repeated: {error.ToFailure().Message}");
        }

        await Task.Delay(BackupPause, stop);
    }
}
