// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;
using Grpc.Core;
using Raft.Operator.Effects.Members;
using Raft.Operator.Planning;
using Raft.Operator.Planning.Observation;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Operator.Effects.Observation;

/// <summary>Reads the identity and the status of a member.</summary>
internal static class MemberProber
{
    public static async Task<MemberProbe> ProbeAsync(MemberClient client, CallOptions options)
    {
        using var stream = client.Status.Watch(new WatchStatusRequest { Once = true }, options);
        MemberProbe probe = new MemberProbe.Unreachable("the member closed the stream");
        while (await stream.ResponseStream.MoveNext(options.CancellationToken).ConfigureAwait(false))
            probe = Convert(stream.ResponseStream.Current);
        return probe;
    }

    private static MemberProbe Convert(WatchStatusResponse status) => Convert(
        status.Identity,
        // Term 0 means that the member has an identity, but is not running yet or has been removed.
        status.Term == 0 ? null : new MemberReport(
            status.Leader == 0 ? null : new MemberId(status.Leader), status.Term, status.CommitIndex, status.AppliedIndex, status.IsLearner,
            [.. status.Alarms.Select(Format)], status.StoreBytes, status.QuotaBytes,
            status.LastLogTerm, status.LastLogIndex)
        {
            ClusterVersion = (int)status.ClusterVersion,
            MaxClusterVersion = (int)status.MaxClusterVersion,
            VolumeBytes = ((long)status.VolumeBytes, (long)status.VolumeFreeBytes),
            IsReady = status.IsReady,
            DrainingFor = status.HasDrainingMs ? TimeSpan.FromMilliseconds(status.DrainingMs) : null,
            QuotaUsedBytes = status.HasQuotaUsedBytes ? status.QuotaUsedBytes : null,
            QuotaCompactedAt = status.QuotaCompactionUnixMinutes is > 0 and var minutes ? DateTime.UnixEpoch.AddMinutes(minutes) : null,
            AreVolumesFull = status.AreVolumesFull,
            Pause = status.Standby?.State.Pause,
            Standby = status.Standby is { State: not { Pause: not null, Phase: StandbyState.Types.Phase.None } } standby
                ? Convert(standby)
                : null,
            UnsentSnapshotBytes = status.UnsentSnapshotBytes.ToImmutableDictionary(each => new MemberId(each.Key), each => each.Value),
            Ailments = status.Ailments.ToImmutableDictionary(
                ailment => new MemberId(ailment.MemberId), ailment => new AilmentReport(ailment.Name, ailment.Description)),
        });

    private static MemberProbe Convert(IdentityResponse identity, MemberReport? status) => identity.State switch
    {
        IdentityResponse.Types.State.Awaiting => new MemberProbe.Uninitialized(identity.Version),
        IdentityResponse.Types.State.Initialized => new MemberProbe.Initialized(
            new ClusterId(identity.ClusterId), new MemberId(identity.MemberId), identity.Version, status),
        _ => new MemberProbe.Unreachable($"the member reports the unknown state {identity.State}"),
    };

    private static StandbyView Convert(StandbyStatus standby)
    {
        var (state, report) = (standby.State, standby.State.Report ?? new());
        var status = new Api.FollowStatus
        {
            Phase = state is { IsFrozen: true, Pause: null } ? Api.StandbyPhases.Frozen
                : state is { Stall: not null, IsPromoting: false } ? Api.StandbyPhases.Stalled
                : state.Phase.ToString(),
            Revision = state.Serves || state.Pause is not null ? state.PromotedRevision : standby.Header.Revision,
            SourceRevision = report.SourceRevision,
            LagSeconds = state.IsStandby ? (long)Math.Ceiling(standby.LagMs / 1000.0) : 0,
            SourceResponds = state.HasSourceAt(standby.NowUnixMs),
            SourceIsEtcd = report.IsEtcd,
            Compared = report.IsCompared,
            OldPasswords = report.HasOldPasswords,
            Attempt = state.Attempt,
            AbandonedBecause = state.AbandonedBecause is [_, ..] reason ? reason : null,
            SourceMayBeFrozen = state.MaySourceBeFrozen,
        };
        return new(status)
        {
            HasAgent = standby.HasAgent,
            Problem = state.Stall ?? (report.Problem is [_, ..] problem ? problem : null),
            IsUnwatched = state.IsUnwatched,
            Source = state.Phase switch
            {
                StandbyState.Types.Phase.None => null,
                StandbyState.Types.Phase.Promoted =>
                    new("", new(state.SourceClusterId), DateTimeOffset.FromUnixTimeSeconds(state.PhaseUnixMs / 1000), state.WasForced),
                _ => new("", new(state.SourceClusterId)),
            },
            CurrentAt = DateTimeOffset.FromUnixTimeMilliseconds(state.CurrentUnixMs),
        };
    }

    /// <summary>Formats an alarm as it appears in the errors field of etcd's status response.</summary>
    private static string Format(AlarmMember alarm) =>
        (alarm.MemberID == 0 ? "" : $"memberID:{alarm.MemberID} ") + $"alarm:{alarm.Alarm.ToString().ToUpperInvariant()} ";
}
