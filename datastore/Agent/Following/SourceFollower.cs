// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Agent.Members;
using Raft.AgentApi;
using Raft.Client;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using static Raft.Protocol.V1.StandbyState.Types;

namespace Raft.Agent.Following;

/// <summary>Runs a <see cref="FollowTask"/>. Each activity is a loop of its own, so that a slow or failing one delays no other.</summary>
internal sealed class SourceFollower(SourceCluster source, StandbyCluster standby, Findings findings, ILogger logger)
{
    private static readonly TimeSpan Short = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan SampleInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Long = TimeSpan.FromSeconds(5);

    /// <summary>For a Deployment, whose container must not exit.</summary>
    public static async Task RunUntilStoppedAsync(FollowTask task, ILogger logger, CancellationToken stop)
    {
        while (true)
        {
            try
            {
                await RunAsync(task, logger, stop);
                await Task.Delay(Timeout.Infinite, stop);
            }
            catch (Exception error) when (!stop.IsCancellationRequested)
            {
                logger.LogWarning("Cannot follow; retrying in {Delay}: {Error}", Long, error.ToFailure().Message);
                await Task.Delay(Long, stop);
            }
        }
    }

    /// <summary>Runs until the standby has been promoted. Fails only if it is none, or rejects the agent's login.</summary>
    public static async Task<StandbyStatus> RunAsync(FollowTask task, ILogger logger, CancellationToken stop)
    {
        using var source = new SourceCluster(task.Source.OpenAll(task.SourceUserDirectory));
        using var standby = new StandbyCluster(task.Standby.OpenAll());
        var status = await AwaitStatusAsync(standby, new Findings(new(), logger), stop);
        if (status.State.IsStandby)
        {
            logger.LogInformation("Following the source from revision {Revision}", status.Header.Revision);
            status = await new SourceFollower(source, standby, new(status.State.Report, logger), logger).FollowAsync(stop);
        }

        logger.LogInformation("The cluster was promoted at revision {Revision}", status.State.PromotedRevision);
        return status;
    }

    /// <summary>Waits until the standby responds.</summary>
    public static async Task<StandbyStatus> AwaitStatusAsync(StandbyCluster standby, Findings findings, CancellationToken stop)
    {
        const string Activity = "reach the standby";
        while (true)
        {
            try
            {
                var status = await standby.ReadAsync(stop);
                findings.NoteSuccess(Activity);
                return status.State.Phase != Phase.None
                    ? status
                    : throw new AgentException(
                        AgentFailureReason.InvalidTask,
                        "The cluster is not a standby, and was not changed. Only members with empty data directories and "
                        + "--initial-cluster-state=await can become one.");
            }
            catch (RpcException error) when (error.IsTemporary())
            {
                findings.NoteFailure(Activity, error);
                await Task.Delay(SampleInterval, stop);
            }
        }
    }

    private async Task<StandbyStatus> FollowAsync(CancellationToken stop)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
        using var users = new UserSync(source, standby, findings, logger);
        var (leases, comparison) = (new LeaseSync(source, standby), new BackgroundComparison(source, standby, findings, logger));
        var copy = new RevisionCopy(source, standby, leases, users, findings);
        var token = ended.Token;
        Task[] activities =
        [
            RepeatAsync("report", Second, status => ReportAsync(status, token), token),
            RepeatAsync(RevisionCopy.Activity, SampleInterval, status => copy.RunAsync(status, token), token),
            RepeatAsync("read the source", SampleInterval, status => SampleAsync(status, token), token),
            RepeatAsync("compare the keys", Second, WhileWatching(status => comparison.RunAsync(status, token)), token),
            RepeatAsync("copy the users", Second, WhileWatching(status => users.RunAsync(status, token)), token),
            RepeatAsync("copy the leases", Long, WhileWatching(status => leases.RunAsync(status, checksTtls: false, token)), token),
            RepeatAsync("compact the standby", Long, WhileWatching(status => CompactAsync(status, token)), token),
        ];
        try
        {
            return await AdvancePromotionsAsync(new(source, standby, leases, users, comparison, findings, logger), token);
        }
        finally
        {
            await ended.CancelAsync();
            await Task.WhenAll(activities).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>A source that has been replaced must not change the copy. During a freeze, the promotion does this work.</summary>
    private Func<StandbyStatus, Task> WhileWatching(Func<StandbyStatus, Task> runAsync) =>
        status => findings.IsWatching && status.State.Phase < Phase.Freezing ? runAsync(status) : Task.CompletedTask;

    private async Task RepeatAsync(string activity, TimeSpan interval, Func<StandbyStatus, Task> runAsync, CancellationToken stop)
    {
        while (true)
        {
            var status = await AwaitStatusAsync(standby, findings, stop);
            var error = status.State.IsStandby ? await TryAsync(activity, () => runAsync(status), stop) : null;
            await Task.Delay(error is StallException ? Long : interval, stop);
        }
    }

    private async Task<Exception?> TryAsync(string activity, Func<Task> runAsync, CancellationToken stop)
    {
        try
        {
            await runAsync();
            findings.NoteSuccess(activity);
            return null;
        }
        catch (Exception error)
        {
            if (!stop.IsCancellationRequested)
                findings.NoteFailure(activity, error);
            return error;
        }
    }

    /// <summary>Runs the step for the current phase, and interrupts it when that changes. It may wait for a stopped source.</summary>
    private async Task<StandbyStatus> AdvancePromotionsAsync(PromotionSteps steps, CancellationToken stop)
    {
        var status = await AwaitStatusAsync(standby, findings, stop);
        while (status.State.IsStandby)
        {
            var basis = status;
            using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
            var step = Task.WhenAll(
                TryAsync("advance the promotion", () => steps.RunAsync(basis, ended.Token), ended.Token),
                Task.Delay(basis.State.IsPromoting ? SampleInterval : Second, ended.Token));
            try
            {
                do
                {
                    await Task.Delay(basis.State.IsPromoting ? Short : SampleInterval, stop);
                    status = await AwaitStatusAsync(standby, findings, stop);
                }
                while (!step.IsCompleted && (status.State.Phase, status.State.Attempt) == (basis.State.Phase, basis.State.Attempt));
            }
            finally
            {
                await ended.CancelAsync();
                await step.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        return status;
    }

    private Task<StandbyStatus> ReportAsync(StandbyStatus status, CancellationToken stop) =>
        standby.ChangeAsync(status, new() { Report = findings.TakeReport(status) }, stop);

    private async Task SampleAsync(StandbyStatus status, CancellationToken stop)
    {
        var askedAt = TimeProvider.System.GetTimestamp();
        findings.NoteSource(await source.ReadAsync(status, stop), askedAt);
    }

    /// <summary>Keeps the same history as the source, so that the standby needs as much space, and serves the same watchers.</summary>
    private async Task CompactAsync(StandbyStatus status, CancellationToken stop)
    {
        await source.ReadAsync(status, stop);
        if (await SourceWatch.FindCompactionAsync(source.Members, Math.Max(1, status.CompactedRevision), stop) is not { } compacted)
            return;

        try
        {
            var request = new CompactionRequest { Revision = Math.Min(compacted, status.Header.Revision) };
            await standby.Members.CallAsync(member => new KV.KVClient(member).CompactAsync(request, StandbyCluster.Options(stop)));
        }
        catch (RpcException error) when (error.IsCompacted())
        {
            // The standby's own setting was faster.
        }
    }
}
