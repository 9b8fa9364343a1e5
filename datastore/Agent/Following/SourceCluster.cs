// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Agent.Mirroring;
using Raft.Client;
using Raft.Protocol;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using AlarmAction = Raft.Protocol.Etcd.AlarmRequest.Types.AlarmAction;

namespace Raft.Agent.Following;

/// <summary>The result of a linearizable read of the source.</summary>
/// <param name="Own">The status of a source that runs this server, from release 0.5.0 on.</param>
internal sealed record SourceState(ResponseHeader Header, bool IsEtcd, StandbyStatus? Own)
{
    public long Revision => Header.Revision;

    /// <summary>The operator of an earlier release would disarm the alarm that freezes etcd.</summary>
    public bool CanBeFrozen => IsEtcd || Own?.ClusterVersion >= ClusterVersion.Standby;
}

/// <summary>The source of a standby: etcd, or this server. Thread-safe.</summary>
internal sealed class SourceCluster(ClusterClient members) : IDisposable
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(1);

    /// <summary>The ID of the cluster that has turned out to be etcd.</summary>
    private ulong _etcdId;

    private volatile List<MemberChannel> _advertised = [];

    public ClusterClient Members => members;

    public static CallOptions Options(CancellationToken stop) => new(deadline: DateTime.UtcNow + CallTimeout, cancellationToken: stop);

    /// <summary>Reads the source, whichever cluster it is.</summary>
    public async Task<SourceState> ReadAsync(CancellationToken stop)
    {
        if (_etcdId != 0 && await ReadHeaderAsync(stop) is var known && known.ClusterId == _etcdId)
            return new(known, IsEtcd: true, Own: null);

        try
        {
            var own = await members.CallAsync(member => new Standby.StandbyClient(member).StatusAsync(new(), Options(stop)));
            return new(own.Header, IsEtcd: false, own);
        }
        catch (RpcException error) when (error.StatusCode == StatusCode.Unimplemented)
        {
            var (header, isEtcd) = (await ReadHeaderAsync(stop), await IsEtcdAsync(stop));
            _etcdId = isEtcd ? header.ClusterId : 0;
            return new(header, isEtcd, Own: null);
        }
    }

    /// <summary>Reads the source, and requires that it is the one whose history the standby has.</summary>
    /// <param name="standby">A status from before this call.</param>
    public async Task<SourceState> ReadAsync(StandbyStatus standby, CancellationToken stop)
    {
        var state = await ReadAsync(stop);
        RequireCluster(state.Header, standby.State.SourceClusterId);
        return state.Revision >= standby.Header.Revision
            ? state
            : throw new StallException(
                $"the source has returned to revision {state.Revision}, before {standby.Header.Revision}, so it was restored",
                isDivergence: true);
    }

    public static void RequireCluster(ResponseHeader header, ulong expected)
    {
        if (header.ClusterId != expected)
        {
            throw new StallException(
                $"the endpoints lead to cluster {header.ClusterId:x}, but the source was {expected:x}; correct them, unless the source "
                + "was replaced or recovered");
        }
    }

    /// <summary>Returns the alarms, and the freeze of this server as the alarm that would freeze etcd.</summary>
    public async Task<List<AlarmMember>> ListAlarmsAsync(SourceState state, CancellationToken stop)
    {
        List<AlarmMember> alarms = [.. (await AlarmAsync(new() { Action = AlarmAction.Get }, stop)).Alarms];
        if (state.Own is { State.IsFrozen: true } own)
            alarms.Add(new() { Alarm = AlarmType.Corrupt, MemberID = own.State.FrozenBy });
        return alarms;
    }

    /// <summary>etcd rejects all writes during a CORRUPT alarm. NOSPACE would permit deletes.</summary>
    public Task FreezeAsync(SourceState state, ulong id, CancellationToken stop) => state.IsEtcd
        ? AlarmAsync(new() { Action = AlarmAction.Activate, Alarm = AlarmType.Corrupt, MemberID = id }, stop)
        : ChangeAsync(new() { ClusterId = state.Header.ClusterId, Freeze = id }, stop);

    public Task ReleaseAsync(SourceState state, ulong id, CancellationToken stop) => state.IsEtcd
        ? AlarmAsync(new() { Action = AlarmAction.Deactivate, Alarm = AlarmType.Corrupt, MemberID = id }, stop)
        : ChangeAsync(new() { ClusterId = state.Header.ClusterId, Release = id }, stop);

    /// <summary>Tries a write without an effect. In etcd, disarming any alarm lifts the effect of all.</summary>
    public async Task<bool> IsEtcdRejectingWritesAsync(CancellationToken stop)
    {
        try
        {
            await new Lease.LeaseClient(members).LeaseRevokeAsync(new() { ID = 0 }, Options(stop));
            return false;
        }
        catch (RpcException error) when (error.StatusCode is StatusCode.DataLoss or StatusCode.NotFound)
        {
            return error.StatusCode == StatusCode.DataLoss;
        }
    }

    /// <summary>Remembers the URLs that the members advertise, because the given endpoints may omit members.</summary>
    public async Task LearnMembersAsync(CancellationToken stop)
    {
        var listed = await members.CallAsync(member => new Cluster.ClusterClient(member).MemberListAsync(new(), Options(stop)));
        var given = members.CurrentMember;
        _advertised =
        [
            .. from url in listed.Members.SelectMany(static member => member.ClientURLs).Select(MemberChannel.ParseUrl)
               where url is not null && (given.Url.IsLoopback || !(url.IsLoopback || url.Host is "0.0.0.0" or "[::]"))
               select given with { Url = url, Address = null },
        ];
    }

    /// <summary>Returns the URL of a member of the source that still responds, or null. That none does proves nothing.</summary>
    public async Task<Uri?> FindRunningMemberAsync(ulong clusterId, CancellationToken stop)
    {
        var found = await Task.WhenAll(members.Members.Concat(_advertised).DistinctBy(static one => one.Url).Select(async member =>
        {
            using var channel = (member with { Login = null }).Open();
            try
            {
                var status = await new Maintenance.MaintenanceClient(channel)
                    .StatusAsync(new(), deadline: DateTime.UtcNow + ProbeTimeout, cancellationToken: stop);
                return status.Header.ClusterId == clusterId ? member.Url : null;
            }
            catch (RpcException error) when (!stop.IsCancellationRequested)
            {
                return error.IsMemberDown() ? null : member.Url;
            }
        }));
        return found.FirstOrDefault(static url => url is not null);
    }

    /// <summary>Identifies the state of the users and roles. It is 0 for etcd 3.4, which does not tell.</summary>
    public async Task<ulong> ReadUsersVersionAsync(CancellationToken stop)
    {
        try
        {
            var status = await members.CallAsync(member => new Auth.AuthClient(member).AuthStatusAsync(new(), Options(stop)));
            return (status.AuthRevision << 1) | (status.Enabled ? 1UL : 0);
        }
        catch (RpcException error) when (error.StatusCode == StatusCode.Unimplemented)
        {
            return 0;
        }
    }

    public void Dispose() => members.Dispose();

    private async Task<ResponseHeader> ReadHeaderAsync(CancellationToken stop) => (await members.CallAsync(
        member => new KV.KVClient(member).RangeAsync(new() { Key = MirroredRange.All.Start, CountOnly = true }, Options(stop)))).Header;

    private async Task<bool> IsEtcdAsync(CancellationToken stop)
    {
        try
        {
            using var call = new MemberStatus.MemberStatusClient(members).Watch(new() { Once = true }, Options(stop));
            await call.ResponseStream.MoveNext(stop);
            return false;
        }
        catch (RpcException error) when (error.StatusCode == StatusCode.Unimplemented)
        {
            return true;
        }
    }

    private Task<AlarmResponse> AlarmAsync(AlarmRequest request, CancellationToken stop) =>
        members.CallAsync(member => new Maintenance.MaintenanceClient(member).AlarmAsync(request, Options(stop)));

    private Task<StandbyStatus> ChangeAsync(StandbyChange change, CancellationToken stop) =>
        members.CallAsync(member => new Standby.StandbyClient(member).ChangeAsync(change, Options(stop)));
}
