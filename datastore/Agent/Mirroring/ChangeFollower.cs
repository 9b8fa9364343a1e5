// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.AgentApi;
using Raft.Protocol.Etcd;
using Pair = Raft.Protocol.Etcd.KeyValue;

namespace Raft.Agent.Mirroring;

/// <summary>Watches the source from the checkpoint and passes complete revisions to the writer.</summary>
/// <param name="report">Receives the source's revision about once per second.</param>
/// <param name="onChange">Receives each changed key. A deleted one has no lease.</param>
internal sealed class ChangeFollower(
    MirrorConnection source, MirroredRange range, MirrorWriter writer, Action<long> report, Action<Pair>? onChange) : IDisposable
{
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The changes received so far for <see cref="_revision"/>. A fragmented response can end in the middle of a revision.
    /// </summary>
    private readonly List<RequestOp> _writes = [];
    private readonly long _applied = writer.Checkpoint.Revision;
    private AsyncDuplexStreamingCall<WatchRequest, WatchResponse>? _watch;
    private Task<bool>? _next;
    private bool _isCreated;
    private long _revision;

    /// <summary>
    /// Applies the source's changes until the checkpoint reaches revision <paramref name="until"/>. Returns false if the source has already
    /// compacted the revision from which the watch must resume. The watch stays open for the next call.
    /// </summary>
    public async Task<bool> FollowAsync(long until, CancellationToken cancellationToken)
    {
        var watch = _watch ??= await OpenAsync(cancellationToken);
        _next ??= watch.ResponseStream.MoveNext(cancellationToken);
        var tick = Task.CompletedTask;
        while (!_isCreated || writer.Checkpoint.Revision < until)
        {
            if (await Task.WhenAny(tick, _next) == tick)
            {
                // The read also detects a lost connection, and a member that is partitioned from its cluster.
                report((await source.ReadHeaderAsync(range)).Revision);
                await watch.RequestStream.WriteAsync(new() { ProgressRequest = new() }, cancellationToken);
                tick = Task.Delay(ProgressInterval, cancellationToken);
                continue;
            }

            var response = await _next
                ? watch.ResponseStream.Current
                : throw new RpcException(new Status(StatusCode.Unavailable, "the source closed the watch"));
            if (response.CompactRevision > 0)
                return false;
            if (response.Canceled)
                throw new AgentException(AgentFailureReason.MemberRejected, $"The source canceled the watch: {response.CancelReason}");
            _isCreated |= response.Created;
            await AddAsync(response);

            // Responses that arrive during a commit are batched into the next transaction.
            _next = watch.ResponseStream.MoveNext(cancellationToken);
            if (!_next.IsCompleted)
                await writer.CommitAsync();
        }

        await writer.CommitAsync();
        return true;
    }

    public void Dispose() => _watch?.Dispose();

    private async Task<AsyncDuplexStreamingCall<WatchRequest, WatchResponse>> OpenAsync(CancellationToken cancellationToken)
    {
        // Start at the last applied revision rather than the next one. Older versions of etcd omit the deletions in a watch's first
        // revision if the store was compacted at exactly that revision. A copy needs no history, and starts at the current revision:
        // etcd takes up to 100 ms to serve a watch of earlier revisions, and a compaction can overtake it meanwhile.
        var start = writer.Checkpoint.IsCopied ? _applied : 0;
        var watch = new Watch.WatchClient(source.Invoker).Watch(cancellationToken: cancellationToken);
        await watch.RequestStream.WriteAsync(
            new() { CreateRequest = new() { Key = range.Start, RangeEnd = range.End, StartRevision = start, Fragment = true } },
            cancellationToken);
        return watch;
    }

    private async Task AddAsync(WatchResponse response)
    {
        foreach (var change in response.Events.Where(change => change.Kv.ModRevision > _applied && change.Kv.Key != MirrorCheckpoint.Key))
        {
            if (change.Kv.ModRevision != _revision)
                await EndRevisionAsync();
            _revision = change.Kv.ModRevision;
            onChange?.Invoke(change.Kv);
            _writes.Add(change.Type == Event.Types.EventType.Delete
                ? MirrorWriter.Delete(change.Kv.Key)
                : MirrorWriter.Put(change.Kv.Key, change.Kv.Value));
        }

        // A progress notification covers the revisions that changed only keys outside the range.
        if (response is { Created: false, Events.Count: 0 })
            _revision = response.Header.Revision;
        if (!response.Fragment)
            await EndRevisionAsync();
    }

    private async Task EndRevisionAsync()
    {
        await writer.AddRevisionAsync(_revision, _writes);
        _writes.Clear();
    }
}
