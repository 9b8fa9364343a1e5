// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using Raft.AgentApi;
using Raft.Client.Commands;

namespace Raft.Agent.Commands;

/// <summary>Archives the log, and takes a backup whenever no backup leads to its end, as the operator would.</summary>
internal static class ArchiveCommand
{
    public const string Name = "archive";

    private static readonly VariableOption Delay =
        CommandContext.Setting("max-delay", "The time within which a write reaches the store. Default: 10s.");

    private static readonly TimeSpan StatusInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>The least time between two backups, in case they fail or the archiver has not found them yet.</summary>
    private static readonly TimeSpan BackupPause = TimeSpan.FromMinutes(1);

    public static Command Create() => new(Name, "Archive the log until stopped, and take a backup when the log needs one.") { Delay };

    public static async Task<int> RunAsync(CommandContext call)
    {
        var delay = TimeArguments.ParseDuration(call.GetSetting(Delay) ?? "10s");
        if (delay < TimeSpan.FromSeconds(1))
            throw new FormatException("--max-delay must be at least 1s");

        _ = call.Store; // a mistake in the flags comes before a failed connection
        var cluster = await FindFolderAsync(call);
        while (true)
        {
            try
            {
                await ArchiveAsync(call, cluster, delay);
                return 0;
            }
            catch (AgentException rejection) when (rejection.Reason == AgentFailureReason.MemberRejected)
            {
                // After a restore, the same addresses serve a new cluster, or a new history.
                var current = await FindFolderAsync(call);
                if (current == cluster)
                    throw;
                call.Output.Say($"The members now belong to the cluster {current.ClusterId}");
                cluster = current;
            }
        }
    }

    private static async Task<ClusterLocation> FindFolderAsync(CommandContext call)
    {
        var (first, _) = await call.ReadPositionAsync();
        using var repository = call.OpenStore();
        return await call.FindHistoryAsync(repository, first);
    }

    private static async Task ArchiveAsync(CommandContext call, ClusterLocation cluster, TimeSpan delay)
    {
        using (var repository = call.OpenStore())
            await call.RequireKeysAsync(repository, cluster);
        call.Output.Say($"Archiving the log of {cluster}");

        var runner = new TaskRunner(call.Output);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(call.Stop);
        var task = new ArchiveTask(call.Store, cluster, call.Members, delay, CommandContext.Schedule);
        var (archiving, backingUp) = (runner.DispatchAsync(task, ended.Token), BackUpWhenNeededAsync(call, runner, ended.Token));
        var first = await Task.WhenAny(archiving, backingUp, WatchStatusAsync(call, runner, ended.Token));
        await ended.CancelAsync();
        await Task.WhenAll(archiving, backingUp).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!call.Stop.IsCancellationRequested)
            await first;
    }

    private static async Task WatchStatusAsync(CommandContext call, TaskRunner runner, CancellationToken stop)
    {
        var wasArchiving = false;
        string? knownRival = null;
        using var timer = new PeriodicTimer(StatusInterval);
        while (await timer.WaitForNextTickAsync(stop))
        {
            var status = runner.Status;
            if (status.Failure is { Reason: AgentFailureReason.MemberRejected } rejection)
                throw new AgentException(rejection.Reason, rejection.Message);

            var isArchiving = status.Archive?.State == ArchiverState.Archiving;
            if (isArchiving && !wasArchiving)
                call.Output.Say($"The times since {CommandOutput.Format(status.Archive!.RecoverableFrom)} can be restored");
            wasArchiving = isArchiving;

            if (status.Archive?.Rival is { } rival && rival != knownRival)
                call.Output.Say(TakeBackupCommand.DescribeRival(rival));
            knownRival = status.Archive?.Rival;
        }
    }

    private static async Task BackUpWhenNeededAsync(CommandContext call, TaskRunner runner, CancellationToken stop)
    {
        using var timer = new PeriodicTimer(StatusInterval);
        while (await timer.WaitForNextTickAsync(stop))
        {
            if (runner.Status.Archive?.State is ArchiverState.AwaitingBackup or ArchiverState.Gap)
                await BackUpAsync(call, stop);
        }
    }

    private static async Task BackUpAsync(CommandContext call, CancellationToken stop)
    {
        try
        {
            call.Output.Say("No backup leads to the end of the log; taking one");
            var (location, result) = await TakeBackupCommand.TakeAsync(call);
            call.Output.Say(TakeBackupCommand.Describe(location, result.Backup!));
        }
        catch (Exception error) when (!stop.IsCancellationRequested)
        {
            call.Output.Say($"warning: the backup has failed, and will be repeated: {error.ToFailure().Message}");
        }

        await Task.Delay(BackupPause, stop);
    }
}
