// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Node;
using Raft.Protocol.V1;
using Raft.Server.Api.Restoring;
using Raft.Server.Calls.Wire;
using Raft.Server.Lifecycle;
using Raft.Server.Lifecycle.Running;
using Raft.Server.Monitoring.Health;
using Raft.Server.Settings;

namespace Raft.Server.Api.Administration;

/// <summary>
/// Implements raft.v1.MemberStatus, which reports the state of this member to the operator. Accepts all callers, as Maintenance/Status
/// does.
/// </summary>
internal sealed class MemberStatusService(MemberHost host, Readiness readiness, ServerOptions options, TimeProvider time)
    : MemberStatus.MemberStatusBase
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// The maximum interval between messages. A client considers the member unreachable after two intervals without a message.
    /// </summary>
    private static readonly TimeSpan MessageInterval = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private WatchStatusResponse _latest = new();
    private long _createdAt;

    public override async Task Watch(
        WatchStatusRequest request, IServerStreamWriter<WatchStatusResponse> responseStream, ServerCallContext context)
    {
        var stopping = host.Stopping;
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, stopping);
        using var timer = new PeriodicTimer(CheckInterval, time);
        WatchStatusResponse? sent = null;
        var sentAt = 0L;
        try
        {
            do
            {
                // Bypass the cached status for the first message. If a member that has just been initialized still reported an empty data
                // directory, the operator would conclude that the member had lost its volume, and would remove the member.
                var current = sent is null ? CreateStatus() : GetStatus(notBefore: sentAt);
                if (sent is not null && !HasChanged(sent, current) && time.GetElapsedTime(sentAt) < MessageInterval)
                {
                    continue;
                }

                await responseStream.WriteAsync(current, context.CancellationToken);
                (sent, sentAt) = (current, time.GetTimestamp());
            }
            while (!request.Once && await timer.WaitForNextTickAsync(ended.Token));
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            throw RpcErrors.Create(NodeError.Stopped);
        }
        catch (OperationCanceledException)
        {
            // The client has canceled the stream.
        }
    }

    private static bool HasChanged(WatchStatusResponse sent, WatchStatusResponse current) =>
        !sent.Identity.Equals(current.Identity) || sent.Term != current.Term || sent.Leader != current.Leader
        || sent.IsLearner != current.IsLearner || sent.ClusterVersion != current.ClusterVersion || !sent.Alarms.Equals(current.Alarms)
        || !sent.Ailments.Equals(current.Ailments) || sent.AreVolumesFull != current.AreVolumesFull
        || sent.Standby?.Summary != current.Standby?.Summary || sent.IsReady != current.IsReady
        || sent.QuotaCompactionUnixMinutes != current.QuotaCompactionUnixMinutes;

    /// <summary>
    /// Returns the cached status, refreshing it if it is stale. All streams share the cache, because any client can open a large number of
    /// streams.
    /// </summary>
    private WatchStatusResponse GetStatus(long notBefore)
    {
        lock (_lock)
        {
            if (_createdAt < notBefore || time.GetElapsedTime(_createdAt) >= CheckInterval / 2)
            {
                (_latest, _createdAt) = (CreateStatus(), time.GetTimestamp());
            }

            return _latest;
        }
    }

    private WatchStatusResponse CreateStatus()
    {
        var response = new WatchStatusResponse { Identity = BootstrapService.CreateIdentity(host, options) };
        var volume = new DriveInfo(Path.GetFullPath(options.DataDirectory));
        response.VolumeBytes = (ulong)volume.TotalSize;
        response.VolumeFreeBytes = (ulong)volume.AvailableFreeSpace;
        if (host.Running is not { } member)
        {
            return response;
        }

        var status = member.Node.Status;
        response.Term = status.Consensus.Term.Value;
        response.Leader = status.Consensus.Leader.Value;
        response.CommitIndex = status.Consensus.Commit.Value;
        response.AppliedIndex = status.Consensus.Applied.Value;
        response.LastLogTerm = status.Consensus.Last.Term.Value;
        response.LastLogIndex = status.Consensus.Last.Index.Value;
        response.AreVolumesFull = member.Node.AreVolumesFull;
        response.VolumeFreeBytes += (ulong)member.SpareLogBytes;
        foreach (var (receiver, bytes) in member.UnsentSnapshots)
        {
            response.UnsentSnapshotBytes[receiver.Value] = bytes;
        }

        if (member.Health.DrainingFor is { } draining)
        {
            response.DrainingMs = (long)draining.TotalMilliseconds;
        }

        response.IsReady = readiness.GetReadinessError() is null;
        response.IsLearner = status.IsLearner;
        response.ClusterVersion = member.Node.ClusterVersion;
        response.MaxClusterVersion = Protocol.ClusterVersion.Latest;
        response.StoreBytes = member.Files.SizeBytes.Total;
        response.QuotaBytes = options.QuotaBackendBytes;
        response.QuotaUsedBytes = member.Space.QuotaUsedBytes;
        response.QuotaCompactionUnixMinutes = member.Space.QuotaCompactionUnixMs / TimeSpan.MillisecondsPerMinute;
        foreach (var (id, ailment) in member.Health.GetKnownAilments().OrderBy(static known => known.Key))
        {
            response.Ailments.Add(
                new MemberAilment { MemberId = id.Value, Name = ailment.ToString(), Description = MemberHealth.Describe(ailment) });
        }

        using var view = member.Store.OpenView();
        response.Alarms.AddRange(view.Alarms());
        response.Standby = member.Store.Standby.CalculateSize() > 0 ? member.DescribeStandby(time) : null;
        if (response.Standby?.State.Report?.Comparison is { } comparison)
        {
            // This is a user's key, and the caller may have no right to read it.
            comparison.NextKey = Google.Protobuf.ByteString.Empty;
        }

        return response;
    }
}
