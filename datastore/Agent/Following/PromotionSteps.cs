// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol;
using Raft.Protocol.V1;
using static Raft.Protocol.V1.StandbyState.Types;

namespace Raft.Agent.Following;

/// <summary>
/// The agent's part of a planned promotion. Each step follows from the standby's state, and is safe to repeat or to interrupt. A step
/// returns why the attempt must be abandoned, or null.
/// </summary>
internal sealed class PromotionSteps(StandbyLink link, BackgroundComparison comparison, FreezeWitness witness, ILogger logger)
{
    private const string OldPasswords =
        "users have changed in the source, so passwords may differ; set them in the standby, and promote with --accept-old-passwords";

    private static readonly TimeSpan LagMax = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    private readonly SourceCluster _source = link.Source;
    private readonly StandbyCluster _standby = link.Standby;
    private readonly Findings _findings = link.Findings;
    private readonly SourceFreeze _freeze = new(link.Source, link.Standby, link.Findings, logger);

    public async Task RunAsync(StandbyStatus status, CancellationToken stop)
    {
        var (state, left) = (status.State, StandbyCluster.GetTimeLeft(status));
        var failure = state.Phase switch
        {
            Phase.Following => await ReleaseAsync(status, stop),
            Phase.Requested or Phase.Freezing when left == TimeSpan.Zero => await TimeOutAsync(status, DescribeDelay(status), stop),
            Phase.Requested => await WithinAsync(left, ended => PrepareAsync(status, ended), stop),
            Phase.Freezing => await WithinAsync(left, ended => DrainAsync(status, ended), stop),
            Phase.Drained => await AwaitStopAsync(status, stop),
            _ => await CompleteAsync(status, stop),
        };
        if (failure is null)
            return;

        await _standby.AbandonAsync(status, failure, stop);
        logger.LogWarning("Abandoned the promotion: {Reason}", failure);
    }

    /// <summary>Informs the witness, and reports what prevents the promotion. It waits for neither the standby nor a quorum.</summary>
    public async Task ObserveEtcdAsync(StandbyStatus status, CancellationToken stop)
    {
        if (status.State is not { IsPromoting: true, Report.IsEtcd: true })
            return;

        var running = await witness.ProbeAsync(status.State.SourceClusterId, stop);
        if (status.State.Phase >= Phase.Drained && !witness.IsWatched)
            throw new ObstacleException(StandbyState.Unwatched);
        if (status.State.Phase == Phase.Confirmed && running is not null)
            throw new ObstacleException($"etcd still responds at {running}");
        if (status.State.Phase == Phase.Confirmed && !link.Revisions.IsIdle)
            throw new ObstacleException("the last events from etcd have not been applied; if this lasts, start etcd again");
    }

    /// <summary>One stopped endpoint must neither look like a stopped source, nor prevent its release.</summary>
    public async Task LearnMembersAsync(StandbyStatus status, CancellationToken stop)
    {
        await _source.ReadAsync(status.State.SourceClusterId, stop);
        var others = await _source.ListOtherMembersAsync(stop);
        if (status.State.IsPromoting)
            witness.Include(others);
        await _source.AdoptAsync(others, status.State.SourceClusterId, stop);
    }

    private async Task<string?> WithinAsync(TimeSpan left, Func<CancellationToken, Task<string?>> runAsync, CancellationToken stop)
    {
        using var timeout = new CancellationTokenSource(left, link.Time);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop, timeout.Token);
        try
        {
            return await runAsync(ended.Token);
        }
        catch (Exception) when (ended.IsCancellationRequested && !stop.IsCancellationRequested)
        {
            return null; // the next step finds that the timeout has passed
        }
    }

    private string DescribeDelay(StandbyStatus status) =>
        status.State.Report is { Problem: [_, ..] problem } ? problem
        : status.State.Phase == Phase.Freezing ? "the standby did not receive the last revisions and leases in time"
        : !_findings.Report.IsCompared ? "the comparison of all keys has not finished"
        : !(_findings.GetLag(status.Header.Revision) < LagMax) ? "the standby lags behind its source"
        : "the keys and leases could not be checked in time; raise the timeout";

    /// <summary>The standby refuses this if a user has begun to stop the source meanwhile.</summary>
    private async Task<string?> TimeOutAsync(StandbyStatus status, string cause, CancellationToken stop)
    {
        await _standby.AbandonAsync(status, $"the timeout has passed: {cause}", stop, isTimeout: true);
        logger.LogWarning("Abandoned the promotion after its timeout: {Cause}", cause);
        return null;
    }

    /// <summary>Continues after the release, because a delayed request can freeze the source again, and so can another standby.</summary>
    private async Task<string?> ReleaseAsync(StandbyStatus status, CancellationToken stop)
    {
        var state = await _source.ReadAsync(status.State.SourceClusterId, stop);
        if (status.State.MaySourceBeFrozen || _findings.HasForeignFreeze || await _freeze.MayBeFrozenAsync(state, stop))
        {
            await _freeze.ListAlarmsAsync(status, state, stop);
            _findings.NoteReleased(status.State.Attempt);
        }

        return null;
    }

    /// <summary>Does all work that would lengthen the pause.</summary>
    private async Task<string?> PrepareAsync(StandbyStatus status, CancellationToken stop)
    {
        if (status.State.Stall is { } stall)
            return stall;
        var state = await _source.ReadAsync(status, stop);
        if (!state.CanBeFrozen)
            return $"the source must be upgraded to cluster version {ClusterVersion.OldestManaged} first";
        if (await _freeze.ListAlarmsAsync(status, state, stop) is [var alarm, ..])
            return $"the source has the alarm {alarm.Alarm.ToString().ToUpperInvariant()}, or is frozen by another standby";
        if (!_findings.Report.IsCompared || !(_findings.GetLag(status.Header.Revision) < LagMax))
            return null;

        await link.Users.RunAsync(status, isFinal: true, stop);
        if (_findings.Report.HasOldPasswords && !status.State.AcceptsOldPasswords)
            return OldPasswords;

        await link.Quotas.RunAsync(status, stop);
        await LearnMembersAsync(status, stop);
        await comparison.CompareCountsAsync(status, stop);
        await link.Leases.RunAsync(status, LeaseScope.All, stop);
        await link.Leases.RunAsync(status, LeaseScope.New, stop);
        await _standby.EnterAsync(status, Phase.Freezing, stop);
        return null;
    }

    private async Task<string?> DrainAsync(StandbyStatus status, CancellationToken stop)
    {
        var state = await _source.ReadAsync(status, stop);
        if ((await _freeze.ListAlarmsAsync(status, state, stop)).Exists(alarm => alarm.MemberID != SourceFreeze.IdOf(status)))
            return "the source has another alarm";

        logger.LogInformation("Freezing the source");
        await _freeze.FreezeAsync(status, state, stop);
        var last = (await _source.ReadAsync(status, stop)).Revision;
        while ((await _standby.ReadAsync(stop)).Header.Revision < last || !link.Revisions.IsWatching)
            await Task.Delay(PollInterval, link.Time, stop);

        await Task.WhenAll(
            link.Leases.RunAsync(status, LeaseScope.Frozen, stop),
            link.Users.RunAsync(status, isFinal: false, stop),
            link.Quotas.RunAsync(status, stop));
        var current = await _standby.ChangeAsync(status, new() { Report = _findings.TakeReport(status) }, stop);
        if (await CheckFreezeAsync(status, current.State.Report, last, stop) is { } failure)
            return failure;

        await _standby.EnterAsync(status, Phase.Drained, stop, last);
        logger.LogInformation("The standby has the source's last revision, {Revision}", last);
        return null;
    }

    /// <summary>Does not give up while the source is down. It could not be released then, and the user may be about to confirm.</summary>
    private async Task<string?> AwaitStopAsync(StandbyStatus status, CancellationToken stop)
    {
        if (await CheckFreezeAsync(status, stop) is { } failure)
            return failure;
        if (!status.State.Report.IsEtcd)
            await _standby.EnterAsync(status, Phase.Confirmed, stop);
        else if (StandbyCluster.GetTimeLeft(status) == TimeSpan.Zero && !status.State.HasStopBegun)
            await TimeOutAsync(status, "etcd is still running", stop);
        return null;
    }

    private async Task<string?> CompleteAsync(StandbyStatus status, CancellationToken stop)
    {
        // This server stays frozen by itself, unless a user releases it while no agent runs.
        var hasStopped = !status.State.Report.IsEtcd
            || (await witness.ProbeAsync(status.State.SourceClusterId, stop) is null && witness.HasLostQuorum);
        if (!hasStopped || !witness.IsWatched)
            return await CheckFreezeAsync(status, stop);

        // A write that the watch has received must reach the standby first, which then abandons the attempt.
        if (link.Revisions.IsIdle)
            await _standby.EnterAsync(status, Phase.Promoted, stop);
        return null;
    }

    private Task<string?> CheckFreezeAsync(StandbyStatus status, CancellationToken stop) =>
        CheckFreezeAsync(status, status.State.Report, status.Header.Revision, stop);

    /// <summary>Returns what has changed in the source since it was frozen at a revision, or null.</summary>
    private async Task<string?> CheckFreezeAsync(StandbyStatus status, AgentReport report, long revision, CancellationToken stop)
    {
        var (startedAt, copied) = (link.Time.GetTimestamp(), UsersVersion.Decode(report.UsersVersion));
        var state = await _source.ReadAsync(status, stop);
        var (alarms, version) = (_freeze.ListAlarmsAsync(status, state, stop), link.SourceUsers.ReadVersionAsync(copied, stop));
        var isRejecting = report.IsEtcd ? _freeze.IsEtcdRejectingWritesAsync(stop) : Task.FromResult(true);
        if (state.Revision != revision)
            return "the source has accepted a write while it was frozen";
        if (await alarms is not [var only] || only.MemberID != SourceFreeze.IdOf(status) || !await isRejecting)
            return "the source's freeze has been lifted, or it has another alarm; disable jobs that disarm alarms";
        if (await version != copied)
            return "users have changed in the source while it was frozen";
        if (report.HasOldPasswords && !status.State.AcceptsOldPasswords)
            return OldPasswords;

        witness.NoteCheck(startedAt, _source.Members.CurrentMember);
        return null;
    }
}
