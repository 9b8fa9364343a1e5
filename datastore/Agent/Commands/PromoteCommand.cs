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
using static Raft.Protocol.V1.StandbyState.Types;
using Command = System.CommandLine.Command;

namespace Raft.Agent.Commands;

/// <summary>Records the user's decisions in the standby, and waits for the agent that follows. It is safe to repeat.</summary>
internal sealed class PromoteCommand(CommandContext call, StandbyCluster standby)
{
    private const string ReleaseByHand =
        "To release the source by hand, run 'etcdctl alarm disarm' on etcd, or 'raft-agent promote --force' on a source with this server.";

    private static readonly Option<bool> DryRun = new("--dry-run") { Description = "Only show the state and the lag." };
    private static readonly Option<bool> Yes = new("--yes", "-y") { Description = "Do not ask for a confirmation." };
    private static readonly Option<bool> Stopped = new("--source-stopped") { Description = "Confirm that the frozen etcd has stopped." };
    private static readonly Option<bool> Cancel = new("--cancel") { Description = "Abandon the promotion, and release the source." };
    private static readonly Option<bool> Force = new("--force") { Description = "Promote without the source. This can lose writes." };
    private static readonly Option<string> Timeout = new("--timeout") { Description = "The longest freeze of the source. Default: 2m." };

    private static readonly Option<string> StopCommand =
        new("--stop-command") { Description = "A shell command that stops all members of the frozen etcd, and waits for that." };

    private static readonly Option<bool> OldPasswords =
        new("--accept-old-passwords") { Description = "Promote although users have changed in etcd since the import." };

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>How long the standby or its agent may be silent, for example during a restart.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private bool _mayBeFrozen = call.Get(Stopped) || call.Get(Cancel);

    public static Command Create() => new("promote", "Make a standby serve in place of its source. 'raft-agent follow' must be running.")
    {
        StopCommand, Stopped, Cancel, Force, OldPasswords, Timeout, DryRun, Yes,
    };

    public static object ToJson(StandbyStatus status) => new
    {
        Phase = status.State.Stall is not null ? "Stalled" : status.State.IsFrozen ? "Frozen" : $"{status.State.Phase}",
        status.Header.Revision,
        status.State.Report?.SourceRevision,
        LagSeconds = status.State.IsStandby ? status.LagMs / 1000.0 : (double?)null,
        Compared = status.State.Report?.IsCompared,
        OldPasswords = status.State.Report?.HasOldPasswords,
        Problem = status.State.Stall ?? (status.State is { IsStandby: true, Report.Problem: [_, ..] problem } ? problem : null),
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
            call.Output.Say("The source may still be frozen. Repeat the command to continue, or add --cancel to release the source.");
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
            throw Failure($"Nothing was changed: {error.Status.Detail}");
        }
    }

    private static AgentException Failure(string message) => new(AgentFailureReason.PromotionFailed, message);

    private static string Describe(StandbyStatus status) => status.State switch
    {
        { IsFrozen: true } => "The cluster is frozen for the promotion of its standby.",
        { Phase: Phase.None } => "The cluster is not a standby.",
        { Phase: Phase.Promoted, WasForced: true } => "The cluster has been promoted by force. Its source must stay off.",
        { Phase: Phase.Promoted } state => $"The cluster has been promoted at revision {state.PromotedRevision}. Its source stays frozen.",
        { Phase: Phase.Drained, Report.IsEtcd: true } =>
            "etcd is frozen, and the standby has all its writes, but does not serve yet. Stop all members of etcd, and then run "
            + "'raft-agent promote --source-stopped'. To give up, use --cancel.",
        var state => $"The standby is at revision {status.Header.Revision}, and has all writes older than {status.LagMs / 1000.0:0.0} s."
            + (state.Stall is { } stall ? $" It is stalled: {stall}."
                : !status.HasAgent ? " 'raft-agent follow' is not running."
                : state.Report.Problem is [_, ..] problem ? $" The agent reports: {problem}."
                : state.Report.IsCompared ? "" : " The comparison of all keys has not finished.")
            + (state.Report.HasOldPasswords ? " Users have changed in the source, so passwords may differ." : "")
            + (state.IsPromoting ? $" A promotion is in the phase {state.Phase}." : ""),
    };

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
            { Phase: < Phase.Drained } when call.Get(Stopped) => throw Failure(
                $"The source is not frozen{(status.State.AbandonedBecause is [_, ..] why ? $"; the promotion was abandoned: {why}" : "")}. "
                + "If you have stopped etcd, start it again. Then promote without --source-stopped."),
            _ => await PromoteAsync(status, timeout),
        };
        if (result is null)
        {
            call.Output.Say("Nothing was changed. Confirm on a terminal, or add --yes.");
            return AgentCommand.Declined;
        }

        call.Print(ToJson(result), status.State.IsFrozen && !result.State.IsFrozen ? "The source has been released." : Describe(result));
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
            throw Failure("The source has responded within the last 10 s. Stop it and wait, or promote without --force.");

        var loss = status.State.IsFrozen
            ? "This releases a frozen source. If its standby has been promoted, that cluster's writes are lost, and it must stay off."
            : $"The standby has revision {status.Header.Revision}; the source was last seen at {status.State.Report.SourceRevision}. "
                + $"Its writes since {TimeArguments.Format(status.State.CurrentUnixMs)} may be lost. The source must stay off for good."
                + (status.HasAgent ? "" : " 'raft-agent follow' is not running, so nothing has checked that it is off.");
        return await ConfirmAsync($"{loss} The revision is raised, so that clients reload. Restart those that hold locks.", "Continue?")
            ? await standby.ChangeAsync(status, new() { ForceAtRevision = status.Header.Revision }, call.Stop)
            : null;
    }

    private async Task<StandbyStatus?> PromoteAsync(StandbyStatus status, TimeSpan timeout)
    {
        if (!status.State.IsPromoting)
        {
            if (status.State.Stall is not null)
                throw Failure($"{Describe(status)} Remove the cause, or promote with --force.");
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

        try
        {
            status = await AwaitPhaseAsync(status, Phase.Drained);
        }
        catch (Exception) when (call.Stop.IsCancellationRequested)
        {
            await standby.AbandonAsync(status, "the command was interrupted", CancellationToken.None);
            throw;
        }

        if (status.State is { Phase: Phase.Drained, Report.IsEtcd: true })
        {
            if (call.Get(StopCommand) is { } command)
                await StopSourceAsync(status, command);
            else if (!call.Get(Stopped))
                return status;
            await standby.EnterAsync(status, Phase.Confirmed, call.Stop);
        }

        return await AwaitPhaseAsync(status, Phase.Promoted);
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

    private async Task StopSourceAsync(StandbyStatus status, string command)
    {
        call.Output.Say("etcd is frozen; stopping it");

        // Standard output is reserved for the result.
        using var process = Process.Start("/bin/sh", ["-c", $"exec >&2\n{command}"]);
        await process.WaitForExitAsync(call.Stop);
        if (process.ExitCode == 0)
            return;

        await standby.AbandonAsync(status, "the stop command has failed", call.Stop);
        throw Failure(
            $"The stop command has exited with {process.ExitCode}, so the promotion was abandoned. The agent releases etcd once it runs.");
    }

    private async Task<StandbyStatus> GiveUpAsync(StandbyStatus status, string reason)
    {
        await standby.AbandonAsync(status, reason, call.Stop);
        var started = Stopwatch.StartNew();
        status = await WaitAsync(current => !current.State.MaySourceBeFrozen || !current.HasAgent || started.Elapsed > Patience);
        return !status.State.MaySourceBeFrozen
            ? status
            : throw Failure(
                "The promotion has been abandoned, but the source may still be frozen. 'raft-agent follow' releases it once both are "
                + $"running. {ReleaseByHand}");
    }

    private async Task<StandbyStatus> AwaitPhaseAsync(StandbyStatus attempt, Phase phase)
    {
        var status = await WaitAsync(current => current.State.Attempt != attempt.State.Attempt || current.State.Phase >= phase
            || current.State.Phase == Phase.Following);
        return status.State.Attempt == attempt.State.Attempt && status.State.Phase >= phase
            ? status
            : throw Failure(
                $"The promotion was abandoned: {status.State.AbandonedBecause}."
                + (status.State.MaySourceBeFrozen ? " The agent releases the source." : " The source is not frozen."));
    }

    private async Task<StandbyStatus> WaitAsync(Func<StandbyStatus, bool> isDone)
    {
        for (var (heard, agentHeard) = (Stopwatch.StartNew(), Stopwatch.StartNew()); ; await Task.Delay(PollInterval, call.Stop))
        {
            try
            {
                var status = await standby.ReadAsync(call.Stop);
                if (isDone(status))
                    return status;
                heard.Restart();
                if (status.HasAgent)
                    agentHeard.Restart();
                else if (agentHeard.Elapsed > Patience / 2)
                    throw Failure($"{Describe(status)} Start it, and repeat this command.");
            }
            catch (RpcException error) when (error.IsTemporary() && heard.Elapsed < Patience)
            {
                // The standby may be electing a leader.
            }
        }
    }
}
