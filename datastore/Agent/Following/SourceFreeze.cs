// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using AlarmAction = Raft.Protocol.Etcd.AlarmRequest.Types.AlarmAction;

namespace Raft.Agent.Following;

/// <summary>Freezes and releases the source of a standby. Thread-safe.</summary>
/// <remarks>
/// Each attempt freezes the source under its own ID. The source is released only for an attempt that the standby has abandoned, and the
/// standby never promotes such an attempt. So at most one cluster accepts writes, however long a request is delayed.
/// </remarks>
internal sealed class SourceFreeze(SourceCluster source, StandbyCluster standby, Findings findings, ILogger logger)
{
    public static ulong IdOf(StandbyStatus status) => unchecked(status.Header.ClusterId + status.State.Attempt);

    /// <summary>etcd rejects all writes during a CORRUPT alarm. NOSPACE would permit deletes.</summary>
    public async Task FreezeAsync(StandbyStatus status, SourceState state, CancellationToken stop)
    {
        if (state.IsEtcd)
            await AlarmAsync(new() { Action = AlarmAction.Activate, Alarm = AlarmType.Corrupt, MemberID = IdOf(status) }, stop);
        else
            await source.CallAsync((member, options) => ChangeAsync(member, state, new() { Freeze = IdOf(status) }, options), stop);
    }

    /// <summary>Releases the freezes of abandoned attempts. Returns the other alarms.</summary>
    public async Task<List<AlarmMember>> ListAlarmsAsync(StandbyStatus status, SourceState state, CancellationToken stop)
    {
        var alarms = (await ListAllAlarmsAsync(state, stop)).ToLookup(alarm => IsAbandoned(alarm, status));
        foreach (var alarm in alarms[true])
            await ReleaseAsync(status, state, alarm.MemberID, stop);

        findings.NoteForeignFreeze(alarms[false].Any(alarm => alarm.Alarm == AlarmType.Corrupt && alarm.MemberID != IdOf(status)));
        return [.. alarms[false]];
    }

    /// <summary>Returns the alarms, and the freeze of this server as the alarm that would freeze etcd.</summary>
    public async Task<List<AlarmMember>> ListAllAlarmsAsync(SourceState state, CancellationToken stop)
    {
        List<AlarmMember> alarms = [.. (await AlarmAsync(new() { Action = AlarmAction.Get }, stop)).Alarms];
        if (state.Own is { State.IsFrozen: true } own)
            alarms.Add(new() { Alarm = AlarmType.Corrupt, MemberID = own.State.FrozenBy });
        return alarms;
    }

    /// <summary>Asks one member, because etcd writes a log entry whenever its alarms are listed.</summary>
    public async Task<bool> MayBeFrozenAsync(SourceState state, CancellationToken stop)
    {
        var own = await source.ReadMemberStatusAsync(stop);
        return state.Own is { State.IsFrozen: true } || own.Errors.Any(static text => text.Contains("CORRUPT", StringComparison.Ordinal));
    }

    /// <summary>Tries a write without an effect. In etcd, disarming any alarm lifts the effect of all.</summary>
    public async Task<bool> IsEtcdRejectingWritesAsync(CancellationToken stop)
    {
        try
        {
            await new Lease.LeaseClient(source.Members.Current).LeaseRevokeAsync(new() { ID = 0 }, SourceCluster.Options(stop));
            return false;
        }
        catch (RpcException error) when (error.StatusCode is StatusCode.DataLoss or StatusCode.NotFound)
        {
            return error.StatusCode == StatusCode.DataLoss;
        }
    }

    private static bool IsAbandoned(AlarmMember alarm, StandbyStatus status) =>
        alarm.Alarm == AlarmType.Corrupt && unchecked(alarm.MemberID - status.Header.ClusterId) is > 0 and var attempt
        && attempt <= status.State.Attempt - (status.State.IsPromoting ? 1u : 0);

    private static AsyncUnaryCall<StandbyStatus> ChangeAsync(
        CallInvoker member, SourceState state, StandbyChange change, CallOptions options)
    {
        change.ClusterId = state.Header.ClusterId;
        return new Standby.StandbyClient(member).ChangeAsync(change, options);
    }

    /// <summary>
    /// The source of a promoted standby must stay frozen. So the agent first reports that the source responds. That fails after a
    /// promotion, and otherwise rules out a forced one until after the deadline of the release.
    /// </summary>
    private async Task ReleaseAsync(StandbyStatus status, SourceState state, ulong id, CancellationToken stop)
    {
        var options = SourceCluster.Options(stop);
        await standby.ChangeAsync(status, new() { Report = findings.TakeReport(status, hasContact: true) }, stop);

        var request = new AlarmRequest { Action = AlarmAction.Deactivate, Alarm = AlarmType.Corrupt, MemberID = id };
        if (state.IsEtcd)
            await new Maintenance.MaintenanceClient(source.Members).AlarmAsync(request, options);
        else
            await ChangeAsync(source.Members, state, new() { Release = id }, options);
        logger.LogInformation("Released the source");
    }

    private Task<AlarmResponse> AlarmAsync(AlarmRequest request, CancellationToken stop) =>
        source.CallAsync((member, options) => new Maintenance.MaintenanceClient(member).AlarmAsync(request, options), stop);
}
