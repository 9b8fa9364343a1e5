// SPDX-License-Identifier: Apache-2.0

using System.Runtime.CompilerServices;
using Grpc.Core;
using Raft.AgentApi;
using Raft.Client;
using Raft.Client.Reading;
using Raft.Protocol;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Agent.Following;

/// <summary>The result of a linearizable read of the source.</summary>
/// <param name="Own">The status of a source that runs this server.</param>
internal sealed record SourceState(ResponseHeader Header, bool IsEtcd, StandbyStatus? Own)
{
    public long Revision => Header.Revision;

    /// <summary>A source below the oldest managed cluster version could ignore a freeze, or have it lifted by its operator.</summary>
    public bool CanBeFrozen => IsEtcd || Own?.ClusterVersion >= ClusterVersion.OldestManaged;

    /// <summary>The identity of the source's history, or 0 if it has none or is etcd.</summary>
    public ulong HistoryId => Own?.HistoryId ?? 0;

    /// <summary>Requires that this is the cluster whose history the standby has.</summary>
    /// <param name="standby">A status from before the read.</param>
    public SourceState Require(StandbyStatus standby)
    {
        Require(standby.State.SourceClusterId, standby.State.SourceHistoryId);
        return Revision >= standby.Header.Revision
            ? this
            : throw StallException.Diverged(
                $"the source has returned to revision {Revision}, before {standby.Header.Revision}, so it was restored");
    }

    /// <summary>Requires a cluster and, if both identities are known, a history.</summary>
    public SourceState Require(ulong clusterId, ulong historyId)
    {
        SourceCluster.RequireCluster(Header, clusterId);
        return HistoryId == historyId || HistoryId == 0 || historyId == 0
            ? this
            : throw StallException.Diverged($"the source was restored, and has the history {HistoryId:x} instead of {historyId:x}");
    }
}

/// <summary>The source of a standby: etcd, or this server. Thread-safe.</summary>
internal sealed class SourceCluster(ClusterClient members) : IDisposable
{
    public static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The ID of the cluster that has turned out to be etcd.</summary>
    private ulong _etcdId;

    public ClusterClient Members => members;

    public TimeProvider Time => members.Time;

    /// <summary>The same members, without a login.</summary>
    public ClusterClient Anonymous { get; } = new(WithoutLogin(members.Members)) { Time = members.Time };

    /// <summary>Whether the latest read has found etcd.</summary>
    public bool IsEtcd => _etcdId != 0;

    public static CallOptions Options(CancellationToken stop) => new(deadline: DateTime.UtcNow + CallTimeout, cancellationToken: stop);

    public static void RequireCluster(ResponseHeader header, ulong expected)
    {
        if (header.ClusterId != expected)
        {
            throw new StallException(
                $"the endpoints lead to cluster {header.ClusterId:x}, but the source was {expected:x}; correct them, unless the source "
                + $"was replaced or recovered. If it was, {StallException.Choices}");
        }
    }

    /// <summary>Explains why an import cannot begin.</summary>
    public static AgentException Unusable(RpcException error)
    {
        var failure = error.ToFailure();
        var remedy = failure.Reason == AgentFailureReason.MemberRejected
            ? "Check the source's user and password. It needs the root role; without that, use the mirror"
            : "Check the source's endpoints and certificates";
        return new(AgentFailureReason.SourceUnusable, $"Cannot read the source. {failure.Message.TrimEnd('.')}. {remedy}.", error);
    }

    /// <summary>Sends a small request that is safe to repeat.</summary>
    public Task<T> CallAsync<T>(Func<CallInvoker, CallOptions, AsyncUnaryCall<T>> call, CancellationToken stop) =>
        members.CallAsync(member => call(member, Options(stop)));

    /// <summary>Reads the source, whichever cluster it is. The member that answers gets the later calls.</summary>
    public Task<SourceState> ReadAsync(CancellationToken stop) => members.RaceAsync(member => ReadAsync(member, stop));

    /// <summary>The first read waits for the login, which can take longer than a call may. Other failures are reported at once.</summary>
    public Task<SourceState> ReadFirstAsync(CancellationToken stop)
    {
        var retry = new Retry
        {
            Applies = static error => error is RpcException { StatusCode: StatusCode.DeadlineExceeded },
            Patience = members.CurrentMember.Login is null ? TimeSpan.Zero : PasswordLogin.Timeout,
            Time = Time,
        };
        return retry.RunAsync(() => ReadAsync(stop), stop);
    }

    /// <summary>Reads the source in any history, because even a restored one may still be frozen.</summary>
    public async Task<SourceState> ReadAsync(ulong clusterId, CancellationToken stop) =>
        (await ReadAsync(stop)).Require(clusterId, historyId: 0);

    /// <summary>Reads the source, and requires that it still has the history of an earlier read.</summary>
    public async Task<SourceState> ReadAsync(SourceState earlier, CancellationToken stop) =>
        (await ReadAsync(stop)).Require(earlier.Header.ClusterId, earlier.HistoryId);

    /// <inheritdoc cref="SourceState.Require(StandbyStatus)"/>
    public async Task<SourceState> ReadAsync(StandbyStatus standby, CancellationToken stop) => (await ReadAsync(stop)).Require(standby);

    /// <summary>Reads one member.</summary>
    public async Task<SourceState> ReadAsync(CallInvoker member, CancellationToken stop)
    {
        if (IsEtcd && await KeyInterval.All.ReadHeaderAsync(member, Options(stop)) is var known && known.ClusterId == _etcdId)
            return new(known, IsEtcd: true, Own: null);

        try
        {
            var own = await new Standby.StandbyClient(member).StatusAsync(new(), Options(stop));
            _etcdId = 0;
            return new(own.Header, IsEtcd: false, own);
        }
        catch (RpcException error) when (error.StatusCode == StatusCode.Unimplemented)
        {
            var (header, isEtcd) = (await KeyInterval.All.ReadHeaderAsync(member, Options(stop)), await IsEtcdAsync(member, stop));
            _etcdId = isEtcd ? header.ClusterId : 0;
            return new(header, isEtcd, Own: null);
        }
    }

    public Task<StatusResponse> ReadMemberStatusAsync(CancellationToken stop) =>
        CallAsync(static (member, options) => new Maintenance.MaintenanceClient(member).StatusAsync(new(), options), stop);

    /// <summary>A large snapshot can be slow to begin, so silence is a failure only if the member fails a read too.</summary>
    public async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadSnapshotAsync(
        CallInvoker member, [EnumeratorCancellation] CancellationToken stop)
    {
        using var call = new Maintenance.MaintenanceClient(member).Snapshot(new(), cancellationToken: stop);
        while (true)
        {
            var next = call.ResponseStream.MoveNext(stop);
            while (!await EndsInTimeAsync(next))
                await ReadAsync(member, stop);
            if (!await next)
                yield break;
            yield return call.ResponseStream.Current.Blob.Memory;
        }

        async Task<bool> EndsInTimeAsync(Task task)
        {
            await task.WaitAsync(CallTimeout, Time, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return task.IsCompleted;
        }
    }

    /// <summary>Returns the revision up to which the source has compacted its history, if that is beyond the given one.</summary>
    public async Task<long?> FindCompactionAsync(long revision, CancellationToken stop)
    {
        try
        {
            // etcd would read its whole history for a watch from a revision that it still has.
            var probe = new RangeRequest { Key = KeyInterval.All.Start, Revision = revision, Serializable = true };
            await CallAsync((member, options) => new KV.KVClient(member).RangeAsync(probe, options), stop);
            return null;
        }
        catch (RpcException error) when (error.IsCompacted())
        {
            using var watch = new Watch.WatchClient(members).Watch(Options(stop));
            var create = new WatchCreateRequest { Key = KeyInterval.All.Start, StartRevision = revision };
            await watch.RequestStream.WriteAsync(new() { CreateRequest = create }, stop);
            var refusal = await watch.ResponseStream.ReadAllAsync(stop).FirstAsync(static response => response.Canceled, stop);
            return refusal.CompactRevision > 0 ? refusal.CompactRevision : null;
        }
    }

    /// <summary>Returns the URLs that the members advertise beyond the given endpoints. They may be unreachable from here.</summary>
    public async Task<List<MemberChannel>> ListOtherMembersAsync(CancellationToken stop)
    {
        var listed = await CallAsync(static (member, options) => new Cluster.ClusterClient(member).MemberListAsync(new(), options), stop);
        var given = members.Members[0];
        return
        [
            .. from url in listed.Members.SelectMany(static member => member.ClientURLs).Select(MemberChannel.ParseUrl).Distinct()
               where url is not null && (given.Url.IsLoopback || !(url.IsLoopback || url.Host is "0.0.0.0" or "[::]"))
               where members.Members.All(known => known.Url != url)
               select given with { Url = url, Address = null },
        ];
    }

    /// <summary>Uses the members that have once answered for the source as substitutes for the given endpoints.</summary>
    public async Task AdoptAsync(IEnumerable<MemberChannel> others, ulong clusterId, CancellationToken stop)
    {
        // A password that the user protects with TLS must not travel without it.
        List<MemberChannel> candidates = [.. others.Where(other => other.Url.Scheme == members.Members[0].Url.Scheme)];
        var areUsable = await Task.WhenAll(candidates.Select(IsUsableAsync));
        members.Substitutes = [.. candidates.Where((_, index) => areUsable[index])];
        Anonymous.Substitutes = WithoutLogin(members.Substitutes);

        async Task<bool> IsUsableAsync(MemberChannel other)
        {
            using var channel = other.Open();
            try
            {
                return members.Substitutes.Contains(other) || (await new Maintenance.MaintenanceClient(channel)
                    .StatusAsync(new(), Options(stop))).Header.ClusterId == clusterId;
            }
            catch (RpcException)
            {
                return false;
            }
        }
    }

    public void Dispose()
    {
        members.Dispose();
        Anonymous.Dispose();
    }

    private static List<MemberChannel> WithoutLogin(IEnumerable<MemberChannel> members) =>
        [.. members.Select(static member => member with { Login = null })];

    private static async Task<bool> IsEtcdAsync(CallInvoker member, CancellationToken stop)
    {
        try
        {
            using var call = new MemberStatus.MemberStatusClient(member).Watch(new() { Once = true }, Options(stop));
            await call.ResponseStream.MoveNext(stop);
            return false;
        }
        catch (RpcException error) when (error.StatusCode == StatusCode.Unimplemented)
        {
            return true;
        }
    }
}
