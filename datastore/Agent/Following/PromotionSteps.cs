// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using static Raft.Protocol.V1.StandbyState.Types;

namespace Raft.Agent.Following;

/// <summary>
/// The agent's part of a planned promotion. Each step follows from the standby's state alone, and is safe to repeat or to interrupt.
/// </summary>
/// <remarks>
/// Each attempt freezes the source under its own ID. The source is released only for an attempt that the standby has abandoned, and the
/// standby never promotes such an attempt. So at most one cluster accepts writes, however long a request is delayed.
/// </remarks>
internal sealed class PromotionSteps(
    SourceCluster source, StandbyCluster standby, LeaseSync leases, UserSync users, BackgroundComparison comparison, Findings findings,
    ILogger logger)
{
    private const string OldPasswords =
        "users have changed in the source, so passwords may differ; set them in the standby, and promote with --accept-old-passwords";

    private static readonly TimeSpan LagMax = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    public async Task RunAsync(StandbyStatus status, CancellationToken stop)
    {
        var state = status.State;
        var left = TimeSpan.FromMilliseconds(Math.Clamp(state.PhaseUnixMs + state.TimeoutMs - status.NowUnixMs, 0, int.MaxValue));
        var failure = state.Phase switch
        {
            Phase.Following => await ReleaseAsync(status, stop),
            Phase.Requested or Phase.Freezing when left == TimeSpan.Zero => $"the timeout has passed: {DescribeDelay(status)}",
            Phase.Requested => await WithinAsync(left, ended => PrepareAsync(status, ended), stop),
            Phase.Freezing => await WithinAsync(left, ended => DrainAsync(status, ended), stop),
            Phase.Drained => await AwaitStopAsync(status, isOverdue: left == TimeSpan.Zero, stop),
            _ => await CompleteAsync(status, isOverdue: left == TimeSpan.Zero, stop),
        };
        if (failure is null)
            return;

        await standby.AbandonAsync(status, failure, stop);
        logger.LogWarning("Abandoned the promotion: {Reason}", failure);
    }

    private static ulong FreezeId(StandbyStatus status) => unchecked(status.Header.ClusterId + status.State.Attempt);

    /// <summary>Whether the alarm is the freeze of an attempt that has been abandoned.</summary>
    private static bool IsAbandoned(AlarmMember alarm, StandbyStatus status) =>
        alarm.Alarm == AlarmType.Corrupt && unchecked(alarm.MemberID - status.Header.ClusterId) is > 0 and var attempt
        && attempt <= status.State.Attempt - (status.State.IsPromoting ? 1u : 0);

    private static async Task<string?> WithinAsync(TimeSpan left, Func<CancellationToken, Task<string?>> runAsync, CancellationToken stop)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
        ended.CancelAfter(left);
        return await runAsync(ended.Token);
    }

    private string DescribeDelay(StandbyStatus status) =>
        status.State.Report is { Problem: [_, ..] problem } ? problem
        : status.State.Phase == Phase.Freezing ? "the standby did not receive the last revisions and leases in time"
        : !findings.Report.IsCompared ? "the comparison of all keys has not finished"
        : "the standby lags behind its source";

    /// <summary>Continues after the release, because a delayed request can freeze the source again.</summary>
    private async Task<string?> ReleaseAsync(StandbyStatus status, CancellationToken stop)
    {
        if (status.State.Attempt > 0)
        {
            await ListOtherAlarmsAsync(status, stop);
            findings.NoteReleased(status.State.Attempt);
        }

        return null;
    }

    /// <summary>Releases the freezes of abandoned attempts, and returns the remaining alarms.</summary>
    private async Task<List<AlarmMember>> ListOtherAlarmsAsync(StandbyStatus status, CancellationToken stop)
    {
        var state = await source.ReadAsync(stop);
        SourceCluster.RequireCluster(state.Header, status.State.SourceClusterId);
        var alarms = (await source.ListAlarmsAsync(state, stop)).ToLookup(alarm => IsAbandoned(alarm, status));
        foreach (var alarm in alarms[true])
        {
            await source.ReleaseAsync(state, alarm.MemberID, stop);
            logger.LogInformation("Released the source");
        }

        return [.. alarms[false]];
    }

    /// <summary>Does all work that would lengthen the pause.</summary>
    private async Task<string?> PrepareAsync(StandbyStatus status, CancellationToken stop)
    {
        if (status.State.Stall is { } stall)
            return stall;
        if (!(await source.ReadAsync(status, stop)).CanBeFrozen)
            return $"the source must be upgraded to cluster version {Protocol.ClusterVersion.Standby} first";
        if (await ListOtherAlarmsAsync(status, stop) is [var alarm, ..])
            return $"the source has the alarm {alarm.Alarm.ToString().ToUpperInvariant()}, or is frozen by another standby";
        if (!findings.Report.IsCompared || !(findings.GetLag(status.Header.Revision) < LagMax))
            return null;

        await users.RunAsync(status, stop);
        if (findings.Report.HasOldPasswords && !status.State.AcceptsOldPasswords)
            return OldPasswords;

        await source.LearnMembersAsync(stop);
        await comparison.CompareCountsAsync(status, stop);
        await leases.RunAsync(status, checksTtls: false, stop);
        await standby.EnterAsync(status, Phase.Freezing, stop);
        return null;
    }

    private async Task<string?> DrainAsync(StandbyStatus status, CancellationToken stop)
    {
        logger.LogInformation("Freezing the source");
        if ((await ListOtherAlarmsAsync(status, stop)).Exists(alarm => alarm.MemberID != FreezeId(status)))
            return "the source has another alarm";

        await source.FreezeAsync(await source.ReadAsync(status, stop), FreezeId(status), stop);
        var last = (await source.ReadAsync(status, stop)).Revision;
        while ((await standby.ReadAsync(stop)).Header.Revision < last || !findings.IsWatching)
            await Task.Delay(PollInterval, stop);

        await leases.RunAsync(status, checksTtls: true, stop);
        await users.RunAsync(status, stop);
        var current = await standby.ChangeAsync(status, new() { Report = findings.TakeReport(status) }, stop);
        if (await CheckFreezeAsync(status, current.State.Report, last, stop) is { } failure)
            return failure;

        await standby.EnterAsync(status, Phase.Drained, stop, last);
        logger.LogInformation("The standby has the source's last revision, {Revision}", last);
        return null;
    }

    /// <summary>Does not give up while the source is down. It could not be released then, and the user may be about to confirm.</summary>
    private async Task<string?> AwaitStopAsync(StandbyStatus status, bool isOverdue, CancellationToken stop)
    {
        if (await CheckFreezeAsync(status, status.State.Report, status.Header.Revision, stop) is { } failure)
            return failure;
        await source.LearnMembersAsync(stop);
        if (status.State.Report.IsEtcd)
            return isOverdue ? "the timeout has passed, and etcd is still running" : null;

        await standby.EnterAsync(status, Phase.Confirmed, stop);
        return null;
    }

    private async Task<string?> CompleteAsync(StandbyStatus status, bool isOverdue, CancellationToken stop)
    {
        if (status.State.Report.IsEtcd && await source.FindRunningMemberAsync(status.State.SourceClusterId, stop) is { } url)
        {
            return isOverdue
                ? $"the timeout has passed, and etcd still responds at {url}"
                : await CheckFreezeAsync(status, status.State.Report, status.Header.Revision, stop);
        }

        await standby.EnterAsync(status, Phase.Promoted, stop);
        return null;
    }

    /// <summary>Returns what has changed in the source since it was frozen at a revision, or null.</summary>
    private async Task<string?> CheckFreezeAsync(StandbyStatus status, AgentReport report, long revision, CancellationToken stop)
    {
        if (await ListOtherAlarmsAsync(status, stop) is not [var freeze] || freeze.MemberID != FreezeId(status)
            || (report.IsEtcd && !await source.IsEtcdRejectingWritesAsync(stop)))
        {
            return "the source's freeze has been lifted, or it has another alarm; disable jobs that disarm alarms";
        }

        return (await source.ReadAsync(status, stop)).Revision != revision ? "the source has accepted a write while it was frozen"
            : await source.ReadUsersVersionAsync(stop) != report.UsersVersion ? "users have changed in the source while it was frozen"
            : report.HasOldPasswords && !status.State.AcceptsOldPasswords ? OldPasswords
            : null;
    }
}
