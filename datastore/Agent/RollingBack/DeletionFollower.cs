// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.AgentApi;
using Raft.Protocol.Etcd;

namespace Raft.Agent.RollingBack;

/// <summary>
/// Records the deletions under the prefix. A key that was changed after the request has a higher mod revision, but a deleted key leaves
/// nothing that a transaction could compare.
/// </summary>
internal sealed class DeletionFollower(LiveCluster cluster, ScratchTables tables, CancellationToken cancellationToken)
{
    /// <summary>The revision up to which all relevant deletions have been recorded.</summary>
    public long Covered { get; set; }

    public async Task CatchUpAsync()
    {
        if (await TryCatchUpAsync())
            return;
        throw new AgentException(
            AgentFailureReason.SourceCompacted,
            $"The changes after revision {Covered} have been compacted, so the rollback cannot find the keys that were deleted after the "
            + "request. Request a new rollback.");
    }

    /// <summary>Reads up to the current revision. Returns false if a compaction has removed some of these changes.</summary>
    public Task<bool> TryCatchUpAsync() => LiveCluster.RetryAsync(WatchAsync, cancellationToken);

    private async Task<bool> WatchAsync()
    {
        var current = await cluster.ReadRevisionAsync();
        if (current <= Covered)
            return true;

        // With this header, a member that has lost its cluster ends the call.
        Metadata headers = new() { { "hasleader", "true" } };
        using var watch = new Watch.WatchClient(cluster.Reads.Invoker).Watch(headers, cancellationToken: cancellationToken);
        var create = new WatchCreateRequest
        {
            Key = cluster.Range.Start,
            RangeEnd = cluster.Range.End,
            StartRevision = Covered + 1,
            Filters = { WatchCreateRequest.Types.FilterType.Noput },
            Fragment = true,
        };
        await SendAsync(watch.RequestStream, new() { CreateRequest = create });
        await foreach (var response in watch.ResponseStream.ReadAllAsync(cancellationToken))
        {
            if (response.CompactRevision > 0)
                return false;
            if (response.Canceled)
                throw new AgentException(AgentFailureReason.MemberRejected, $"The cluster canceled a watch: {response.CancelReason}");

            foreach (var deletion in response.Events)
                tables.Add(deletion.Kv.Key.Span, new(deletion.Kv.ModRevision, IsDeletion: true));
            if (response.Events.Count > 0)
                continue;

            // A member answers a progress request after it has sent all earlier events.
            Covered = response.Created ? Covered : Math.Max(Covered, response.Header.Revision);
            if (Covered >= current)
                return true;
            await SendAsync(watch.RequestStream, new() { ProgressRequest = new() });
        }

        throw new RpcException(new Status(StatusCode.Unavailable, "the member closed the watch"));
    }

    /// <summary>If the connection breaks during a write, the client library throws no <see cref="RpcException"/> by itself.</summary>
    private async Task SendAsync(IClientStreamWriter<WatchRequest> requests, WatchRequest request)
    {
        try
        {
            await requests.WriteAsync(request, cancellationToken);
        }
        catch (IOException error)
        {
            throw new RpcException(new Status(StatusCode.Unavailable, error.Message, error));
        }
    }
}
