// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.Agent.Members;
using Raft.AgentApi;
using Raft.Client;
using Raft.Client.Reading;
using Raft.KeyValue.Requests;
using Raft.Protocol;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Agent.Mirroring;

/// <summary>
/// Collects writes to the target and commits them together with the checkpoint. Each transaction requires that the checkpoint is
/// unchanged, which fences delayed requests and other instances of the mirror.
/// </summary>
internal sealed class MirrorWriter
{
    /// <summary>
    /// The cutover raises the target's revision this far above the source's. The margin covers late writes to the source, and it
    /// distinguishes a migrated cluster from a new one after the checkpoint has been deleted.
    /// </summary>
    public const long RevisionMargin = RevisionJump.Margin;

    /// <summary>
    /// The number of writes per nested transaction. Nesting allows more operations per request within the default limits. A source
    /// transaction of the maximum size would otherwise not fit together with the checkpoint.
    /// </summary>
    private const int GroupWrites = 100;
    private const int WritesMax = 10 * GroupWrites;

    /// <summary>
    /// Maximum total size of the writes in a transaction, in bytes. It leaves space for the checkpoint and the encoding overhead.
    /// </summary>
    public const int BytesMax = RequestValidator.DefaultMaxRequestBytes - (8 * 1024);

    private readonly ClusterCalls _target;
    private readonly OrderedDictionary<ByteString, RequestOp> _writes = [];
    private long _bytes;
    private MirrorCheckpoint _pending;

    /// <summary>The target revision at which the checkpoint was last written.</summary>
    private long _fence;

    private MirrorWriter(ClusterCalls target, MirrorCheckpoint checkpoint, long fence) =>
        (_target, _pending, Checkpoint, _fence) = (target, checkpoint, checkpoint, fence);

    /// <summary>The last committed checkpoint.</summary>
    public MirrorCheckpoint Checkpoint { get; private set; }

    /// <summary>Resumes from the target's checkpoint, or creates one in an empty target. Returns null after the cutover.</summary>
    public static async Task<MirrorWriter?> OpenAsync(ClusterCalls target, Func<Task<MirrorCheckpoint>> createAsync)
    {
        var found = await target.Keys.RangeAsync(new() { Key = MirrorCheckpoint.Key }, target.Options);
        if (found.Kvs is [var stored])
        {
            var resumed = new MirrorWriter(target, MirrorCheckpoint.Decode(stored.Value), stored.ModRevision);
            resumed.RequireNoForeignWrites(found.Header.Revision);
            return resumed;
        }

        if (found.Header.Revision > RevisionMargin)
        {
            await RequireCutoverAsync(target, found.Header.Revision);
            return null;
        }

        var checkpoint = await createAsync() with { TargetRevision = found.Header.Revision + 1 };
        var isEmpty = new Compare { Key = KeyInterval.All.Start, RangeEnd = KeyInterval.All.End, Version = 0 };
        var created = await target.Keys.TxnAsync(
            new() { Compare = { isEmpty }, Success = { Put(MirrorCheckpoint.Key, checkpoint.Encode()) } }, target.Options);
        return created.Succeeded
            ? new(target, checkpoint, created.Header.Revision)
            : throw new AgentException(
                AgentFailureReason.InvalidTask, "The target is not empty. Delete its keys, and do not write to it before the cutover.");
    }

    public static RequestOp Put(ByteString key, ByteString value) => new() { RequestPut = new() { Key = key, Value = value } };

    public static RequestOp Delete(ByteString key) => new() { RequestDeleteRange = new() { Key = key } };

    /// <summary>Adds a write, after committing the earlier ones if the transaction is full. The last write to a key wins.</summary>
    public async Task AddAsync(RequestOp write)
    {
        if (!Fits([write]))
            await CommitAsync();
        _writes[GetKey(write)] = write;
        _bytes += write.CalculateSize();
    }

    /// <summary>
    /// Adds the changes of a source revision. Revisions share a transaction unless they change the same key. If a revision needs several
    /// transactions, only the last one advances the checkpoint; repeating the others is harmless.
    /// </summary>
    public async Task AddRevisionAsync(long revision, IReadOnlyList<RequestOp> writes)
    {
        if (!Fits(writes) || writes.Any(write => _writes.ContainsKey(GetKey(write))))
            await CommitAsync();
        var isSplit = writes.Count > 1 && !Fits(writes);
        foreach (var write in writes)
            await AddAsync(write);
        _pending = _pending with
        {
            Revision = Math.Max(revision, _pending.Revision),
            SplitRevisions = _pending.SplitRevisions + (isSplit ? 1 : 0),
        };
    }

    public Task CommitAsync() => CommitAsync(_pending);

    /// <summary>
    /// Commits the writes with a checkpoint. The target's memory bound counts the values that the writes replace, whose sizes the mirror
    /// does not know. If the writes exceed that limit, they are committed in smaller parts, and only the last part advances the checkpoint.
    /// </summary>
    public async Task CommitAsync(MirrorCheckpoint checkpoint)
    {
        if (_writes.Count == 0 && checkpoint == Checkpoint)
            return;
        if (!await TryCommitAsync(_writes.Count, checkpoint))
            await CommitInPartsAsync(checkpoint with { SplitRevisions = checkpoint.SplitRevisions + 1 });
        _pending = Checkpoint;
    }

    /// <summary>Raises the revision, then deletes the checkpoint. The deletion is the commit point of the cutover.</summary>
    public async Task CompleteAsync()
    {
        var revision = Checkpoint.Revision + RevisionMargin;
        await new Migration.MigrationClient(_target.Invoker).RaiseRevisionAsync(new() { Revision = revision }, _target.Options);
        await TryExecuteAsync(count: 0, Delete(MirrorCheckpoint.Key));
    }

    /// <summary>Fails if something other than a cutover has raised the target, which then lacks the source's keys.</summary>
    /// <remarks>
    /// Only a cutover raises a cluster that has a checkpoint. Once that history is compacted, the keys from before the raise remain as
    /// evidence: any other target was empty when it was raised.
    /// </remarks>
    private static async Task RequireCutoverAsync(ClusterCalls target, long revision)
    {
        if (await HadCheckpointAsync(target) || await HasKeysFromBeforeRaiseAsync(target))
            return;
        throw new AgentException(
            AgentFailureReason.InvalidTask,
            $"The target has already been raised to revision {revision}, so nothing is copied. Start again with a new cluster, and do not "
            + "raise it: the mirror does that at the cutover.");
    }

    private static async Task<bool> HadCheckpointAsync(ClusterCalls target)
    {
        var oldest = (await new Standby.StandbyClient(target.Invoker).StatusAsync(new(), target.Options)).CompactedRevision;
        return (await target.Keys.RangeAsync(new() { Key = MirrorCheckpoint.Key, Revision = oldest }, target.Options)).Count > 0;
    }

    private static async Task<bool> HasKeysFromBeforeRaiseAsync(ClusterCalls target)
    {
        var (first, end) = KeyInterval.All;
        var early = new RangeRequest { Key = first, RangeEnd = end, MaxCreateRevision = RevisionMargin, KeysOnly = true, Limit = 1 };
        return (await target.Keys.RangeAsync(early, target.Options)).Kvs.Count > 0;
    }

    private static ByteString GetKey(RequestOp write) => write.RequestPut?.Key ?? write.RequestDeleteRange.Key;

    private bool Fits(IReadOnlyList<RequestOp> writes) =>
        _writes.Count + writes.Count <= WritesMax && _bytes + writes.Sum(static write => (long)write.CalculateSize()) <= BytesMax;

    /// <summary>
    /// Fails permanently if another client has written to the target, because the next comparison would revert that write.
    /// </summary>
    private void RequireNoForeignWrites(long targetRevision)
    {
        if (Checkpoint.IsFinishing || targetRevision == Checkpoint.TargetRevision)
            return;
        throw new AgentException(
            AgentFailureReason.InvalidTask,
            $"Another client has written to the target before the end of the cutover, at revision {Checkpoint.TargetRevision} or later. "
            + "Save these writes if you need them, then start again with a new cluster.");
    }

    private async Task CommitInPartsAsync(MirrorCheckpoint checkpoint)
    {
        var count = _writes.Count / 2;
        while (_writes.Count > 0)
        {
            count = Math.Min(count, _writes.Count);
            if (!await TryCommitAsync(count, count == _writes.Count ? checkpoint : Checkpoint))
                count /= 2;
        }
    }

    private async Task<bool> TryCommitAsync(int count, MirrorCheckpoint checkpoint)
    {
        checkpoint = checkpoint with { TargetRevision = _fence + 1 };
        if (!await TryExecuteAsync(count, Put(MirrorCheckpoint.Key, checkpoint.Encode())))
            return false;
        Checkpoint = checkpoint;
        RequireNoForeignWrites(_fence);
        return true;
    }

    /// <summary>Executes the first <paramref name="count"/> writes. Returns false if they are too large and can be split.</summary>
    private async Task<bool> TryExecuteAsync(int count, RequestOp checkpointWrite)
    {
        var groups = _writes.Values.Take(count).Chunk(GroupWrites)
            .Select(static group => new RequestOp { RequestTxn = new() { Success = { group } } });
        var request = new TxnRequest
        {
            Compare = { new Compare { Key = MirrorCheckpoint.Key, Target = Compare.Types.CompareTarget.Mod, ModRevision = _fence } },
            Success = { groups, checkpointWrite },
        };
        TxnResponse response;
        try
        {
            response = await _target.Keys.TxnAsync(request, _target.Options);
        }
        catch (RpcException error) when (count > 1 && error.IsTooLarge())
        {
            return false;
        }
        catch (RpcException error) when (error.StatusCode is StatusCode.InvalidArgument or StatusCode.ResourceExhausted)
        {
            throw new AgentException(
                AgentFailureReason.MemberRejected,
                $"The target rejected {count} writes with {request.CalculateSize()} bytes: {error.Status.Detail}. Check its "
                + "--max-request-bytes, --max-key-bytes, --max-txn-ops and --quota-backend-bytes.",
                error);
        }

        if (!response.Succeeded)
            throw new AgentException(AgentFailureReason.MemberRejected, "Another mirror has changed the target. Run only one at a time.");
        for (var index = count - 1; index >= 0; index--)
            _writes.RemoveAt(index);
        (_fence, _bytes) = (response.Header.Revision, 0);
        return true;
    }
}
