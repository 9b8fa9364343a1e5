// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Agent.Mirroring;
using Raft.Client;
using Raft.KeyValue.Requests;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Agent.Following;

/// <summary>Watches all keys of the source, and fills a queue with their revisions, in parts that fit into a request.</summary>
internal sealed class SourceWatch : IAsyncDisposable
{
    /// <summary>
    /// The size above which the watch asks for fragments. etcd needs quadratic time to cut a response with many events into fragments.
    /// </summary>
    private const int WholeResponseBytesMax = 48 << 20;

    private readonly CancellationTokenSource _ended = new();
    private readonly TaskCompletionSource _created = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly RevisionQueue _queue;
    private readonly SourceState _source;
    private readonly Task _running;
    private long _next;

    /// <param name="from">The first revision.</param>
    public SourceWatch(MemberChannel member, SourceState source, long from, RevisionQueue queue)
    {
        (_source, _next, _queue) = (source, from, queue);
        _running = Task.Run(() => RunAsync(member));
    }

    /// <summary>Completes when the source has accepted the watch.</summary>
    public Task Created => _created.Task;

    /// <summary>Returns the revision up to which the source has compacted its history, if that is beyond the given one.</summary>
    public static async Task<long?> FindCompactionAsync(ClusterClient source, long revision, CancellationToken stop)
    {
        try
        {
            // etcd would read its whole history for a watch from a revision that it still has.
            var probe = new RangeRequest { Key = MirroredRange.All.Start, Revision = revision, Serializable = true };
            await source.CallAsync(member => new KV.KVClient(member).RangeAsync(probe, SourceCluster.Options(stop)));
            return null;
        }
        catch (RpcException error) when (error.IsCompacted())
        {
            using var watch = new Watch.WatchClient(source).Watch(SourceCluster.Options(stop));
            var create = new WatchCreateRequest { Key = MirroredRange.All.Start, StartRevision = revision };
            await watch.RequestStream.WriteAsync(new() { CreateRequest = create }, stop);
            return (await watch.ResponseStream.ReadAllAsync(stop).FirstAsync(static response => response.Canceled, stop)).CompactRevision;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _ended.CancelAsync();
        await _running;
        _ended.Dispose();
    }

    private async Task RunAsync(MemberChannel member)
    {
        try
        {
            try
            {
                if (_source.IsEtcd)
                    await ReadAsync(member with { ResponseBytesMax = WholeResponseBytesMax }, asksForFragments: false);
            }
            catch (RpcException error) when (error.StatusCode == StatusCode.ResourceExhausted)
            {
                // No revision has been read in part.
            }

            await ReadAsync(member, asksForFragments: true);
        }
        catch (Exception error)
        {
            _created.TrySetException(error);
            _queue.Fail(error);
        }
    }

    private async Task ReadAsync(MemberChannel member, bool asksForFragments)
    {
        // Without this metadata, a member that has lost its cluster would just fall silent.
        using var channel = member.Open();
        using var watch = new Watch.WatchClient(channel).Watch(new() { { "hasleader", "true" } }, cancellationToken: _ended.Token);
        var (all, part, bytes) = (MirroredRange.All, new SourceRevision(), 0);
        await watch.RequestStream.WriteAsync(
            new() { CreateRequest = new() { Key = all.Start, RangeEnd = all.End, StartRevision = _next, Fragment = asksForFragments } });
        await foreach (var response in watch.ResponseStream.ReadAllAsync())
        {
            Check(response);
            foreach (var change in response.Events)
            {
                var size = change.CalculateSize();
                if (change.Kv.ModRevision != part.Revision)
                    await EndPartAsync(hasMore: false);
                else if (part.Changes.Count == RequestShape.FewSourceChanges || bytes + size > RevisionQueue.BatchBytes)
                    await EndPartAsync(hasMore: true);
                (part.Revision, bytes) = (change.Kv.ModRevision, bytes + size);
                part.Changes.Add(change);
            }

            if (!response.Fragment)
                await EndPartAsync(hasMore: false);
        }

        throw new RpcException(new(StatusCode.Unavailable, "the source has closed the watch"));

        async ValueTask EndPartAsync(bool hasMore)
        {
            if (part.Changes.Count == 0)
                return;

            (part.HasMore, _next) = (hasMore, hasMore ? part.Revision : part.Revision + 1);
            await _queue.AddAsync(part, _ended.Token);
            (part, bytes) = (new() { Offset = hasMore ? part.Offset + part.Changes.Count : 0 }, 0);
        }
    }

    private void Check(WatchResponse response)
    {
        SourceCluster.RequireCluster(response.Header, _source.Header.ClusterId);
        if (response.CompactRevision > 0)
        {
            throw new StallException(
                $"the source has compacted its history up to revision {response.CompactRevision}, but the standby needs revision {_next}; "
                + "create a new standby, and keep more history in the source");
        }

        if (response.Canceled)
            throw new RpcException(new(StatusCode.Unavailable, $"the source has canceled the watch: {response.CancelReason}"));
        _created.TrySetResult();
    }
}
