// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using System.Diagnostics;
using Grpc.Core;
using Raft.Agent.Following;
using Raft.Agent.Members;
using Raft.AgentApi;
using Raft.Client;
using Raft.Client.Commands;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using static Raft.Agent.Commands.StandbyText;
using static Raft.Protocol.V1.StandbyState.Types;
using Command = System.CommandLine.Command;

namespace Raft.Agent.Commands;

/// <summary>Records the user's decisions in the standby, and waits for the agent that follows. It is safe to repeat.</summary>
internal sealed class PromoteCommand(CommandContext call, StandbyCluster standby)
{
    private static readonly Option<bool> DryRun = new("--dry-run") { Description = "Only show the state and the lag." };
    private static readonly Option<bool> Yes = new("--yes", "-y") { Description = "Do not ask for a confirmation." };
    private static readonly Option<bool> Stopped = new("--source-stopped") { Description = "Confirm that the frozen etcd has stopped." };
    private static readonly Option<bool> Cancel = new("--cancel") { Description = "Abandon the promotion, and release the source." };
    private static readonly Option<bool> Force = new("--force") { Description = "Promote without the source. This can lose writes." };
    private static readonly Option<string> Timeout = new("--timeout") { Description = "The longest freeze before the stop. Default: 2m." };

    private static readonly Option<string> StopCommand =
        new("--stop-command") { Description = "A shell command that stops all members of the frozen etcd, and waits for that." };

    private static readonly Option<bool> OldPasswords =
        new("--accept-old-passwords") { Description = "Promote although users have changed in etcd since the import." };

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>How long the standby or its agent may be silent, for example during a restart.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private static readonly Retry Retry = new() { Patience = Patience, DelayMax = 4 * PollInterval };

    private bool _mayBeFrozen = call.Get(Stopped) || call.Get(Cancel);
    private string? _shownProblem;

    public static Command Create() => new("promote", "Make a standby serve in place of its source. 'raft-agent follow' must be running.")
    {
        StopCommand, Stopped, Cancel, Force, OldPasswords, Timeout, DryRun, Yes,
    };

    public static async Task<int> RunAsync(CommandContext call)
    {
        var timeout = TimeArguments.ParseDuration(call.Get(Timeout) ?? "2m");
        if (timeout < TimeSpan.FromSeconds(1))
            throw new FormatException("--timeout must be at least 1s");
        if (new[] { call.Get(Stopped), call.Get(Cancel), call.Get(Force), call.Get(StopCommand) is not null }.Count(static set => set) > 1)
            throw new FormatException("--stop-command, --source-stopped, --cancel and --force exclude each other");

        using var standby = new StandbyCluster(call.Members.OpenAll());
        var command = new PromoteCommand(call, standby);
        try
        {
            return await command.RunAsync(timeout);
        }
        catch (Exception) when (call.Stop.IsCancellationRequested && command._mayBeFrozen)
        {
            call.Output.Say(
                "The source may still be frozen, and the standby may not serve. Repeat the command to continue, or use --cancel to release "
                + "the source.");
            throw;
        }
        catch (RpcException error) when (error.IsTemporary() && command._mayBeFrozen)
        {
            call.Output.Say(
                "The outcome is unknown, so leave a frozen source frozen, and repeat the command once the standby has a quorum. If it is "
                + $"lost for good, stop all its members first. Writes that it may have accepted are then lost. {ReleaseByHand}");
            throw;
        }
        catch (RpcException error) when (error.StatusCode == StatusCode.FailedPrecondition)
        {
            throw Failure($"The standby has refused the request: {error.Status.Detail}. {Describe(await standby.ReadAsync(call.Stop))}");
        }
    }

    private static AgentException Failure(string message) => new(AgentFailureReason.PromotionFailed, message);

    private async Task<int> RunAsync(TimeSpan timeout)
    {
        var status = await standby.ReadAsync(call.Stop);
        _mayBeFrozen = !call.Get(DryRun) && (status.State.IsPromoting || status.State.MaySourceBeFrozen);
        var result = status.State switch
        {
            _ when call.Get(DryRun) => status,
            { Serves: false } when call.Get(Force) => await ForceAsync(status),
            { IsFrozen: true } or { Phase: Phase.None } => throw Failure($"{Describe(status)} --endpoints must name the standby."),
            { Phase: Phase.Promoted } => call.Get(Cancel) ? throw Failure($"{Describe(status)} That is final.") : status,
            _ when call.Get(Cancel) => await GiveUpAsync(status, "a user has canceled it"),
            { Phase: < Phase.Drained } state when call.Get(Stopped) => throw Failure(
                (state.IsPromoting ? Describe(status) : state.Attempt > 0 ? DescribeAbandonment(status) : DescribeSource(status))
                + " If you have stopped etcd, start it again. Then promote without --source-stopped."),
            _ => await PromoteAsync(status, timeout),
        };
        if (result is null)
        {
            call.Output.Say("Nothing was changed. Confirm on a terminal, or add --yes.");
            return AgentCommand.Declined;
        }

        var text = status.State.IsFrozen && !result.State.IsFrozen ? "The source has been released."
            : call.Get(Cancel) && !call.Get(DryRun) ? $"{DescribeSource(result)} {Describe(result)}"
            : Describe(result);
        call.Print(ToJson(result), text);
        if (result.State.Phase == Phase.Promoted)
            await MemberListAdvice.ShowAsync(call, standby.Members);
        return 0;
    }

    private async Task<bool> ConfirmAsync(string consequence, string question)
    {
        call.Output.Say(consequence);
        return call.Get(Yes) || (!Console.IsInputRedirected && await call.Output.ConfirmAsync(question, call.Stop));
    }

    private async Task<StandbyStatus?> ForceAsync(StandbyStatus status)
    {
        if (status.State.HasSourceAt(status.NowUnixMs))
            throw Failure(DescribeRefusedForce(status));
        if (!await ConfirmAsync(DescribeForce(status), "Continue?"))
            return null;
        return await standby.ChangeAsync(status, new() { ForceAtRevision = status.Header.Revision }, call.Stop);
    }

    private async Task<StandbyStatus?> PromoteAsync(StandbyStatus status, TimeSpan timeout)
    {
        if (!status.State.IsPromoting)
        {
            if (status.State.Stall is not null)
                throw Failure($"{Describe(status)} Remove the cause. Only if the source is off for good, use --force.");
            status = await WaitAsync(static current => current.HasAgent);
            await RequireHealthyMembersAsync();
            if (!await ConfirmAsync($"{Describe(status)}\nThe source will reject all writes from now on.", "Freeze it?"))
                return null;

            var request = new PhaseChange
            {
                Attempt = status.State.Attempt + 1,
                Phase = Phase.Requested,
                TimeoutMs = (long)timeout.TotalMilliseconds,
                AcceptsOldPasswords = call.Get(OldPasswords),
            };
            _mayBeFrozen = true;
            status = await standby.ChangeAsync(status, new() { Phase = request }, call.Stop);
        }

        var isResumed = status.State.Phase >= Phase.Drained;
        try
        {
            status = await AwaitAsync(status, static current => current.State.Phase >= Phase.Drained);
        }
        catch (Exception) when (call.Stop.IsCancellationRequested && !isResumed)
        {
            await standby.AbandonAsync(status, "the command was interrupted", CancellationToken.None);
            throw;
        }

        if (status.State is { IsStandby: true, Report.IsEtcd: true })
        {
            if (call.Get(StopCommand) is { } command)
                await StopSourceAsync(isResumed ? await AwaitCheckAsync(status) : status, command);
            else if (!call.Get(Stopped) && status.State.Phase == Phase.Drained)
                return status;
            await ConfirmStopAsync(status);
        }

        return await AwaitPromotionAsync(status);
    }

    private async Task RequireHealthyMembersAsync()
    {
        var listed = await standby.Members.CallAsync(
            member => new Cluster.ClusterClient(member).MemberListAsync(new() { Linearizable = true }, SourceCluster.Options(call.Stop)));
        if (listed.Members.Any(static member => member.IsLearner))
            throw Failure("A member of the standby is still joining. Repeat the command when it has become a voter.");

        foreach (var member in standby.Members.Members)
        {
            using var one = new StandbyCluster(new([member]));
            try
            {
                await one.ReadAsync(call.Stop);
            }
            catch (RpcException error)
            {
                throw Failure($"The member {member.Url} is not healthy. {error.ToFailure().Message}");
            }
        }
    }

    /// <summary>An agent that has been restarted must check etcd before that is stopped. Only a new report shows whether it has.</summary>
    private async Task<StandbyStatus> AwaitCheckAsync(StandbyStatus attempt)
    {
        var status = await AwaitAsync(attempt, current => !current.State.IsStandby || IsLate(attempt, current)
            || (current.State.ReportUnixMs > attempt.NowUnixMs && !current.State.IsUnwatched));
        return status.State.IsUnwatched || (status.State.IsStandby && !status.HasAgent) ? throw Failure(Describe(status)) : status;
    }

    /// <summary>From here on, only the user or a change in etcd ends the attempt. A failed command may have stopped some members.</summary>
    private async Task StopSourceAsync(StandbyStatus attempt, string command)
    {
        if (!attempt.State.IsStandby)
            return;
        await ChangeAsync(attempt, new() { BeginStop = attempt.State.Attempt });
        call.Output.Say("etcd is frozen; stopping it");

        // Standard output is reserved for the result.
        using var process = Process.Start("/bin/sh", ["-c", $"exec >&2\n{command}"]);
        try
        {
            var status = await AwaitAsync(attempt, current => HasEnded(current) || StandbyCluster.GetTimeLeft(current) == TimeSpan.Zero);
            if (!HasEnded(status))
                call.Output.Say($"warning: the stop command is still running, and no cluster accepts writes. {Describe(status)}");
            status = await AwaitAsync(attempt, HasEnded);
            if (status.State.IsStandby && process.ExitCode != 0)
                throw Failure($"The stop command has exited with {process.ExitCode}. {Describe(status)}");
        }
        catch (Exception error) when (error is not RpcException)
        {
            // It must not go on to stop a source that is being released.
            process.Kill(entireProcessTree: true);
            throw;
        }

        bool HasEnded(StandbyStatus status) => process.HasExited || !status.State.IsStandby;
    }

    private Task ConfirmStopAsync(StandbyStatus attempt) =>
        ChangeAsync(attempt, new() { Phase = new() { Attempt = attempt.State.Attempt, Phase = Phase.Confirmed } });

    /// <summary>Changes an attempt, which may have been completed or abandoned meanwhile.</summary>
    private async Task ChangeAsync(StandbyStatus attempt, StandbyChange change)
    {
        try
        {
            await Retry.RunAsync(() => standby.ChangeAsync(attempt, change, call.Stop), call.Stop);
        }
        catch (RpcException error) when (error.StatusCode == StatusCode.FailedPrecondition)
        {
            if ((await AwaitAsync(attempt, static _ => true)).State.IsStandby)
                throw;
        }
    }

    /// <summary>Only this command gives up after the timeout. The attempt remains.</summary>
    private async Task<StandbyStatus> AwaitPromotionAsync(StandbyStatus attempt)
    {
        var first = await AwaitAsync(attempt, static _ => true);
        var status = await AwaitAsync(attempt, current => !current.State.IsStandby
            || (IsLate(first, current) && (current.State.IsUnwatched || StandbyCluster.GetTimeLeft(current) == TimeSpan.Zero)));
        return status.State.IsStandby ? throw Failure(Describe(status)) : status;
    }

    /// <summary>Whether a running agent has had enough time to act since an earlier status.</summary>
    private static bool IsLate(StandbyStatus earlier, StandbyStatus current) =>
        current.NowUnixMs - earlier.NowUnixMs > StandbyState.SilenceMs;

    private async Task<StandbyStatus> GiveUpAsync(StandbyStatus status, string reason)
    {
        await standby.AbandonAsync(status, reason, call.Stop);
        var started = Stopwatch.StartNew();
        status = await WaitAsync(current => !current.State.MaySourceBeFrozen || !current.HasAgent || started.Elapsed > Patience);
        return !status.State.MaySourceBeFrozen
            ? status
            : throw Failure(
                $"{DescribeAbandonment(status)}{(status.HasAgent ? "" : " Start 'raft-agent follow' too.")} {ReleaseByHand}");
    }

    /// <summary>Waits for a state of an attempt, and fails if that has been abandoned.</summary>
    private async Task<StandbyStatus> AwaitAsync(StandbyStatus attempt, Func<StandbyStatus, bool> isDone)
    {
        var status = await WaitAsync(current => IsAbandoned(current) || isDone(current));
        return IsAbandoned(status) ? throw Failure(DescribeAbandonment(status)) : status;

        bool IsAbandoned(StandbyStatus current) => current.State.Attempt != attempt.State.Attempt || current.State.Phase == Phase.Following;
    }

    private async Task<StandbyStatus> WaitAsync(Func<StandbyStatus, bool> isDone)
    {
        for (var agentHeard = Stopwatch.StartNew(); ; await Task.Delay(PollInterval, call.Stop))
        {
            var status = await Retry.RunAsync(() => standby.ReadAsync(call.Stop), call.Stop);
            if (isDone(status))
                return status;
            if (status.HasAgent)
                agentHeard.Restart();
            else if (agentHeard.Elapsed > Patience / 2)
                throw Failure($"{Describe(status)} Start the agent, and repeat this command.");

            if (FindProblem(status) is { } problem && problem != _shownProblem)
                call.Output.Say($"waiting: {_shownProblem = problem}");
        }
    }
}
