// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Consensus;
using Raft.KeyValue;
using Raft.Node;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Server.Calls;
using Raft.Server.Calls.Authentication;
using Raft.Server.Calls.Pipeline;
using Raft.Server.Calls.Wire;
using Raft.Server.Lifecycle;
using Raft.Server.Lifecycle.Running;
using Raft.Server.Limits.Pacing;
using Raft.Server.Settings;
using Raft.Storage;
using Raft.Storage.Ordered;

namespace Raft.Server.Api.Administration;

/// <summary>Implements etcdserverpb.Maintenance. Everything except the status and the list of alarms requires the root role.</summary>
internal sealed class MaintenanceService(
    MemberHost host, ServerOptions options, CallerAuthenticator callers, SnapshotExports exports,
    Proposer proposer, ILogger<MaintenanceService> logger)
    : Maintenance.MaintenanceBase
{
    private const int RewriteAttempts = 4;

    /// <summary>How long a snapshot waits for the latest writes. That is enough for an election.</summary>
    private static readonly TimeSpan CatchUpTimeout = TimeSpan.FromSeconds(4);

    private static readonly TimeSpan RewriteRetryDelay = TimeSpan.FromSeconds(1);

    /// <summary>How long <see cref="Defragment"/> waits for a leader to be elected. By default, etcdctl waits 5 s in total.</summary>
    private static readonly TimeSpan LeaderTimeout = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Returns the member's status. As in etcd, no authentication is required, because clients read the version before they log in, to
    /// determine which features the server supports.
    /// </summary>
    public override Task<StatusResponse> Status(StatusRequest request, ServerCallContext context)
    {
        var member = host.Require();
        var status = member.Node.Status;
        var (total, inUse) = member.Rewrites.SizeBytes;
        var response = new StatusResponse
        {
            Header = member.CompleteHeader(null),
            Version = options.EtcdVersion.Server,
            DbSize = total,
            DbSizeInUse = inUse,
            Leader = status.Consensus.Leader.Value,
            RaftIndex = status.Consensus.Commit.Value,
            RaftTerm = status.Consensus.Term.Value,
            RaftAppliedIndex = status.Consensus.Applied.Value,
            IsLearner = status.IsLearner,
            StorageVersion = options.EtcdVersion.Cluster,
            DbSizeQuota = options.QuotaBackendBytes,
        };
        if (status.Consensus.Leader == MemberId.None)
        {
            response.Errors.Add(NodeError.NoLeader.Message);
        }

        if (member.Files.Damage.IsFound)
        {
            response.Errors.Add(NodeError.Damaged.Message);
        }
        else if (member.Health.Ailment is var ailment && ailment.PreventsServing())
        {
            response.Errors.Add(MemberHealth.Describe(ailment));
        }

        if (member.IsWaitingForSpace)
        {
            response.Errors.Add("raftserver: this member is waiting for free space on its volume");
        }

        if (member.Node.AreVolumesFull)
        {
            response.Errors.Add("raftserver: the volumes of a majority are full");
        }

        using var view = member.Store.OpenView();
        response.Errors.AddRange(view.Alarms().Select(Format));
        response.DowngradeInfo = view.Downgrade;
        return Task.FromResult(response);
    }

    /// <summary>Transfers leadership to the given member. As in etcd, the response has no header.</summary>
    public override async Task<MoveLeaderResponse> MoveLeader(MoveLeaderRequest request, ServerCallContext context)
    {
        var member = host.Require();
        await member.Node.TransferLeadershipAsync(new MemberId(request.TargetID));
        return new MoveLeaderResponse();
    }

    public override async Task<AlarmResponse> Alarm(AlarmRequest request, ServerCallContext context)
    {
        var member = host.Require();
        if (request.Action == AlarmRequest.Types.AlarmAction.Get)
        {
            // Any user may list the alarms, because `etcdctl endpoint health` does so.
            await callers.RequireUserAsync(member, context);
            await member.Node.ReadBarrierAsync(Call.Of(context).Deadline);
            using var view = member.Store.OpenView();
            return new AlarmResponse { Header = member.CompleteHeader(null), Alarms = { view.Alarms(request.Alarm) } };
        }

        await callers.RequireRootAsync(member, context);
        var response = await proposer.ProposeAsync<AlarmResponse>(member, new Command { Alarm = request }, context);
        response.Header = member.CompleteHeader(response.Header);
        return response;
    }

    /// <summary>
    /// Reclaims the disk space used by compacted versions. First waits for any compaction in progress, so that running compact, defrag and
    /// alarm disarm in sequence reliably clears the NOSPACE alarm. As in etcd, the response has no header.
    /// </summary>
    public override async Task<DefragmentResponse> Defragment(DefragmentRequest request, ServerCallContext context)
    {
        var member = host.Require();

        // A follower may not have applied a compaction that another member has acknowledged. Ignore a failure of the read barrier, because
        // defragmentation must also work without a quorum.
        await ((Task)member.Node.ReadBarrierAsync())
            .WaitAsync(member.HasLeader ? Timeout.InfiniteTimeSpan : LeaderTimeout, context.CancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, host.Stopped);
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                await member.Rewrites.DefragmentAsync("a client asked for it", ended.Token);
                return new DefragmentResponse();
            }
            catch (OperationCanceledException) when (!context.CancellationToken.IsCancellationRequested)
            {
                throw RpcErrors.Create(NodeError.Stopped);
            }
            catch (StoreException error) when (attempt < RewriteAttempts && !member.Files.Damage.IsFound)
            {
                // On a nearly full volume, other merges can hold the room that this one needs, and then free more.
                logger.BackgroundTaskFailed("Defragmenting", RewriteRetryDelay, error.Message);
                await Task.Delay(RewriteRetryDelay, context.CancellationToken);
            }
            catch (StoreException error)
            {
                logger.CallFailed(context.Method, error);
                throw new RpcException(new Status(StatusCode.Internal, $"raftserver: the defragmentation failed: {error.Message}"));
            }
        }
    }

    public override async Task<HashResponse> Hash(HashRequest request, ServerCallContext context)
    {
        var hash = await HashAsync(host.Require(), 0, context);
        return new HashResponse { Header = hash.Header, Hash = hash.Hash };
    }

    public override Task<HashKVResponse> HashKV(HashKVRequest request, ServerCallContext context) =>
        HashAsync(host.Require(), request.Revision, context);

    /// <summary>Sends this member's data in etcd's format. As in etcd, the call also works without a quorum.</summary>
    public override async Task Snapshot(
        SnapshotRequest request, IServerStreamWriter<SnapshotResponse> responseStream, ServerCallContext context)
    {
        var member = host.Require();
        var stopping = host.Stopping;
        using var canceled = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, stopping);
        try
        {
            await CatchUpBrieflyAsync(member, Call.Of(context).Deadline, canceled.Token);
            await exports.SendAsync(
                Call.Of(context).Caller, member.Store,
                () => member.Pace.Begin(StorePace.GetYieldTime(Call.Of(context).Deadline.Remaining), canceled.Token),
                (chunk, ended) =>
                {
                    (chunk.Header, chunk.Version) = (member.CompleteHeader(chunk.Header), options.EtcdVersion.Cluster);
                    return responseStream.WriteAsync(chunk, ended);
                },
                canceled.Token, interruption: host.Stopped);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            throw RpcErrors.Create(NodeError.Stopped);
        }
        catch (Exception error) when (DataDamage.IsReportedBy(error))
        {
            // etcdctl takes a snapshot from one endpoint, and would retry UNAVAILABLE there forever.
            throw new RpcException(new Status(StatusCode.DataLoss, NodeError.Damaged.Message));
        }
    }

    /// <summary>
    /// Records that a downgrade is enabled or canceled. The stored data is not converted, because there is only one storage format (see
    /// <c>docs/reference/compatibility.md</c>).
    /// </summary>
    public override async Task<DowngradeResponse> Downgrade(DowngradeRequest request, ServerCallContext context)
    {
        var member = host.Require();
        if (request.Action is not (DowngradeRequest.Types.DowngradeAction.Validate or DowngradeRequest.Types.DowngradeAction.Enable
            or DowngradeRequest.Types.DowngradeAction.Cancel))
        {
            throw new RpcException(new Status(StatusCode.Unknown, "etcdserver: unknown method"));
        }

        var target = "";
        if (request.Action != DowngradeRequest.Types.DowngradeAction.Cancel)
        {
            (target, var error) = DowngradeTarget.Parse(request.Version, options.EtcdVersion);
            RpcErrors.ThrowIfError(error);
        }

        var response = request.Action == DowngradeRequest.Types.DowngradeAction.Validate
            ? await ValidateAsync(member, context)
            : await proposer.ProposeAsync<DowngradeResponse>(
                member, new Command { Downgrade = new DowngradeRequest { Action = request.Action, Version = target } }, context);
        response.Header = member.CompleteHeader(response.Header);
        response.Version = options.EtcdVersion.Cluster;
        return response;
    }

    private static async Task<DowngradeResponse> ValidateAsync(RunningMember member, ServerCallContext context)
    {
        await member.Node.ReadBarrierAsync(Call.Of(context).Deadline);
        using var view = member.Store.OpenView();
        RpcErrors.ThrowIfError(view.Downgrade.Enabled ? StoreError.DowngradeInProgress : null);
        return new DowngradeResponse();
    }

    /// <summary>Formats an alarm as etcd does, including the trailing space. A member ID of 0 is omitted.</summary>
    private static string Format(AlarmMember alarm) =>
        (alarm.MemberID == 0 ? "" : $"memberID:{alarm.MemberID} ") + $"alarm:{alarm.Alarm.ToString().ToUpperInvariant()} ";

    private static async Task<HashKVResponse> HashAsync(RunningMember member, long revision, ServerCallContext context)
    {
        var call = Call.Of(context);
        var result = await member.Hashing.HashKvAsync(revision, call.Caller, call.Deadline.Remaining, context.CancellationToken);
        RpcErrors.ThrowIfError(result.Error);
        result.Response!.Header = member.CompleteHeader(result.Response.Header);
        return result.Response;
    }

    /// <summary>A member that cannot catch up continues with its own data, because a snapshot is how people rescue that.</summary>
    private async Task CatchUpBrieflyAsync(RunningMember member, CallDeadline deadline, CancellationToken cancellation)
    {
        var timeout = deadline.Remaining / 2 is { } half && half < CatchUpTimeout ? half.Duration() : CatchUpTimeout;
        try
        {
            await member.Node.CatchUpAsync().WaitAsync(timeout, cancellation);
        }
        catch (Exception error) when (error is TimeoutException or RequestRejectedException)
        {
            logger.SavingOldState(member.Store.Revision);
        }
    }
}
