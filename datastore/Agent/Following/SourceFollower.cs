// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.AgentApi;
using Raft.Client;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using static Raft.Protocol.V1.StandbyState.Types;

namespace Raft.Agent.Following;

/// <summary>Runs a <see cref="FollowTask"/>. Each activity is a loop of its own, so that a slow or failing one delays no other.</summary>
internal sealed class SourceFollower(StandbyLink link, StandbyStatus first, ILogger logger)
{
    private const string ReachActivity = "reach the standby";
    private const string ObserveActivity = "observe etcd";

    private static readonly TimeSpan Short = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan SampleInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Long = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan HalfMinute = TimeSpan.FromSeconds(30);

    private readonly Findings _findings = link.Findings;

    /// <summary>The latest status. Only the loop of the promotion waits for it, so the others continue during an outage.</summary>
    private volatile StandbyStatus _status = first;

    private volatile bool _isSourceSilent;

    /// <summary>For a Deployment, whose container must not exit.</summary>
    public static async Task RunUntilStoppedAsync(FollowTask task, TimeProvider time, ILogger logger, CancellationToken stop)
    {
        var retry = new Retry
        {
            Applies = static _ => true,
            DelayMax = Long,
            OnFailure = error => logger.LogWarning("Cannot follow, and trying again: {Error}", error.ToFailure().Message),
            Time = time,
        };
        await retry.RunAsync(AttemptAsync, stop);
        await Task.Delay(Timeout.Infinite, stop);

        async Task AttemptAsync()
        {
            await using var link = new StandbyLink(task, time, logger);
            await new SourceFollower(link, await AwaitStandbyAsync(link, stop), logger).RunAsync(stop);
        }
    }

    /// <summary>Waits until the standby responds. Fails if it is none, or rejects the agent's login.</summary>
    public static async Task<StandbyStatus> AwaitStandbyAsync(StandbyLink link, CancellationToken stop)
    {
        var status = await link.Findings.RetryOf(ReachActivity).RunAsync(() => link.Standby.ReadAsync(stop), stop);
        link.Findings.NoteSuccess(ReachActivity);
        link.Findings.Continue(status.State.Report ?? new());
        return status.State.Phase != Phase.None
            ? status
            : throw new AgentException(
                AgentFailureReason.InvalidTask,
                "The cluster is not a standby, and was not changed. Only members with empty data directories and "
                + "--initial-cluster-state=await can become one.");
    }

    /// <summary>Runs until the standby has been promoted.</summary>
    public async Task<StandbyStatus> RunAsync(CancellationToken stop)
    {
        if (_status.State.IsStandby)
        {
            logger.LogInformation("Following the source from revision {Revision}", _status.Header.Revision);
            using var witness = new FreezeWitness(link.Source);
            var comparison = new BackgroundComparison(link, logger);
            var steps = new PromotionSteps(link, comparison, witness, logger);

            // Already the first report must say that this agent has not watched a frozen etcd.
            await TryAsync(ObserveActivity, () => steps.ObserveEtcdAsync(_status, stop), stop);
            Func<CancellationToken, Task>[] activities =
            [
                Repeat("report", Second, ReportAsync),
                Repeat(RevisionCopy.Activity, SampleInterval, (_, ended) => link.Revisions.RunAsync(ended)),
                Repeat("read the source", SampleInterval, SampleAsync),
                Repeat("connect to the source", Second, CheckHandshakesAsync),
                Repeat("read the certificate", Long, WarnOfExpiryAsync),
                Repeat(ObserveActivity, SampleInterval, steps.ObserveEtcdAsync),
                Repeat("list the source's members", HalfMinute, steps.LearnMembersAsync),
                Repeat("compare the keys", Second, WhileWatching(comparison.RunAsync)),
                Repeat("copy the users", Long, WhileWatching((status, ended) => link.Users.RunAsync(status, isFinal: false, ended))),
                Repeat("copy the leases", Long, WhileWatching((status, ended) => link.Leases.RunAsync(status, LeaseScope.New, ended))),
                Repeat("copy the quotas", Long, WhileWatching(link.Quotas.RunAsync)),
                Repeat("compact the standby", Long, WhileWatching(CompactAsync)),
            ];
            await Together.RunAsync(ended => AdvancePromotionsAsync(steps, ended), activities, stop);
        }

        logger.LogInformation("The cluster was promoted at revision {Revision}", _status.State.PromotedRevision);
        return _status;
    }

    /// <summary>A source that has been replaced must not change the copy. During a freeze, the promotion does this work.</summary>
    private Func<StandbyStatus, CancellationToken, Task> WhileWatching(Func<StandbyStatus, CancellationToken, Task> runAsync) =>
        (status, stop) => link.Revisions.IsWatching && status.State.Phase < Phase.Freezing ? runAsync(status, stop) : Task.CompletedTask;

    private Func<CancellationToken, Task> Repeat(
        string activity, TimeSpan interval, Func<StandbyStatus, CancellationToken, Task> runAsync) =>
        async stop =>
        {
            while (true)
            {
                var error = await TryAsync(activity, () => runAsync(_status, stop), stop);

                // A new watch can make etcd scan its history, which is wasted while the stall lasts.
                await Task.Delay(error is StallException && activity == RevisionCopy.Activity ? Long : interval, link.Time, stop);
            }
        };

    private async Task<Exception?> TryAsync(string activity, Func<Task> runAsync, CancellationToken stop)
    {
        try
        {
            await runAsync();
            _findings.NoteSuccess(activity);
            return null;
        }
        catch (Exception error)
        {
            if (!stop.IsCancellationRequested && _status.State.IsStandby)
                _findings.NoteFailure(activity, error);
            return error;
        }
    }

    /// <summary>Runs the step for the current phase, and interrupts it when that changes. It may wait for a stopped source.</summary>
    private async Task AdvancePromotionsAsync(PromotionSteps steps, CancellationToken stop)
    {
        while (_status is { State.IsStandby: true } basis)
        {
            var (stepInterval, pollInterval) = basis.State.IsPromoting ? (SampleInterval, Short) : (Second, SampleInterval);
            var activity = basis.State.IsPromoting ? "advance the promotion" : "check the source's alarms";
            using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
            var step = Task.WhenAll(
                TryAsync(activity, () => steps.RunAsync(basis, ended.Token), ended.Token),
                Task.Delay(stepInterval, link.Time, ended.Token));
            try
            {
                do
                {
                    await Task.Delay(pollInterval, link.Time, stop);
                    await RefreshStatusAsync(stop);
                }
                while (!step.IsCompleted && (_status.State.Phase, _status.State.Attempt) == (basis.State.Phase, basis.State.Attempt));
            }
            finally
            {
                await ended.CancelAsync();
                await step.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            if (_status.State.IsPromoting != basis.State.IsPromoting)
                _findings.Forget(activity);
        }
    }

    /// <summary>Even a rejected login does not end the agent, which would lose its watch.</summary>
    private async Task RefreshStatusAsync(CancellationToken stop)
    {
        var retry = _findings.RetryOf(ReachActivity) with { Applies = static error => error is RpcException, DelayMax = SampleInterval };
        _status = await retry.RunAsync(() => link.Standby.ReadAsync(stop), stop);
        _findings.NoteSuccess(ReachActivity);
    }

    private async Task ReportAsync(StandbyStatus _, CancellationToken stop)
    {
        var current = await link.Standby.ReadAsync(stop);
        if (current.State.IsStandby)
            await link.Standby.ChangeAsync(current, new() { Report = _findings.TakeReport(current) }, stop);
    }

    private async Task SampleAsync(StandbyStatus status, CancellationToken stop)
    {
        var askedAt = link.Time.GetTimestamp();
        SourceState state;
        try
        {
            state = await link.Source.ReadAsync(stop);
        }
        catch (Exception error)
        {
            _isSourceSilent = !(error is RpcException failure && failure.IsDenied());
            if (!_isSourceSilent)
                _findings.NoteContact();
            throw;
        }

        _isSourceSilent = false;

        // Even a cluster that the standby cannot follow may be the one that the clients use.
        _findings.NoteContact();
        _findings.NoteSource(state.Require(status), currentAt: link.Revisions.IsWatching ? askedAt : null);
    }

    /// <summary>A source that refuses the connection is running, and may accept the writes of others.</summary>
    private async Task CheckHandshakesAsync(StandbyStatus _, CancellationToken stop)
    {
        var members = _isSourceSilent ? link.Source.Members.Members.Concat(link.Source.Members.Substitutes) : [];
        var refusals = await Task.WhenAll(members.Select(member => SourceHandshake.FindRefusalAsync(member, stop)));
        if (Array.Find(refusals, static one => one is not null) is { } refusal)
        {
            _findings.NoteContact();
            throw new ObstacleException(refusal);
        }
    }

    private Task WarnOfExpiryAsync(StandbyStatus _, CancellationToken __)
    {
        _findings.NoteWarning("renew the certificate", SourceHandshake.WarnOfExpiry(link.Source.Members.Members[0], link.Time.GetUtcNow()));
        return Task.CompletedTask;
    }

    /// <summary>Keeps the same history as the source, so that the standby needs as much space, and serves the same watchers.</summary>
    private async Task CompactAsync(StandbyStatus status, CancellationToken stop)
    {
        await link.Source.ReadAsync(status, stop);
        if (await link.Source.FindCompactionAsync(Math.Max(1, status.CompactedRevision), stop) is not { } compacted)
            return;

        try
        {
            var request = new CompactionRequest { Revision = Math.Min(compacted, status.Header.Revision) };
            await link.Standby.Members.CallAsync(member => new KV.KVClient(member).CompactAsync(request, StandbyCluster.Options(stop)));
        }
        catch (RpcException error) when (error.IsCompacted())
        {
            // The standby's own setting was faster.
        }
    }
}
