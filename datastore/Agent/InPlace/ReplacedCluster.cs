// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Agent.Histories;
using Raft.Agent.Layout;
using Raft.Agent.Members;
using Raft.AgentApi;
using Raft.Client;
using Raft.Client.Reading;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Agent.InPlace;

/// <summary>Reads the cluster that a restore in place replaces. Each read outlasts an election or the restart of a member.</summary>
internal sealed class ReplacedCluster(
    MemberAccess access, ClusterLocation cluster, TimeProvider time, ILogger logger, CancellationToken stop) : IDisposable
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(10);

    private readonly ClusterClient _members = access.OpenAll();

    private readonly Retry _retry = new()
    {
        Patience = TimeSpan.FromSeconds(20),
        Applies = static error => error.ToFailure().Reason == AgentFailureReason.MemberUnavailable,
        Time = time,
    };

    public Task<ClusterLocation> FindFolderAsync(BackupRepository repository) =>
        _retry.RunAsync(() => HistoryFolder.FindAsync(repository, access, cluster, logger, stop), stop);

    public async Task<PositionResponse> ReadPositionAsync()
    {
        var position = await ReadAsync(static (member, options) => new Archive.ArchiveClient(member).PositionAsync(new(), options));
        ArchiveSources.CheckClusterId(cluster, position.ClusterId);
        return position;
    }

    public async Task<uint?> ReadPauseAsync()
    {
        var status = await ReadAsync(static (member, options) => new Standby.StandbyClient(member).StatusAsync(new(), options));
        return status.State.Pause;
    }

    public async Task<AccessRecords> ReadAccessAsync()
    {
        try
        {
            return await ReadAsync(static (member, options) => new Archive.ArchiveClient(member).ReadAccessAsync(new(), options));
        }
        catch (RpcException error) when (error.StatusCode == StatusCode.Unimplemented)
        {
            throw new AgentException(
                AgentFailureReason.InvalidTask,
                "A restore in place needs members of release 0.10.0 or later. Upgrade the cluster, or restore a second one.",
                error);
        }
    }

    /// <summary>Lists all keys without their values.</summary>
    public IAsyncEnumerable<Protocol.Etcd.KeyValue> ListKeysAsync()
    {
        var all = new RangeRequest { Key = KeyInterval.All.Start, RangeEnd = KeyInterval.All.End, KeysOnly = true };
        var pages = RangePager.ReadAsync(all, page => ReadAsync((member, options) => new KV.KVClient(member).RangeAsync(page, options)));
        return pages.SelectMany(static page => page.Kvs);
    }

    public void Dispose() => _members.Dispose();

    private Task<T> ReadAsync<T>(Func<CallInvoker, CallOptions, AsyncUnaryCall<T>> call)
    {
        return _retry.RunAsync(() => _members.RaceAsync(AttemptAsync), stop);

        Task<T> AttemptAsync(CallInvoker member) =>
            call(member, new(deadline: DateTime.UtcNow + CallTimeout, cancellationToken: stop)).ResponseAsync;
    }
}
