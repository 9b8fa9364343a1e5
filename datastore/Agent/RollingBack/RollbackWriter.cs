// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Agent.Mirroring;
using Raft.AgentApi;
using Raft.KeyValue;
using Raft.Protocol.Etcd;

namespace Raft.Agent.RollingBack;

/// <summary>
/// Executes the planned writes. Each key has its own condition, so a key that a client changes does not delay the others.
/// </summary>
/// <param name="count">Receives the outcome for each key, once.</param>
internal sealed class RollbackWriter(
    LiveCluster cluster, WriteBatches batches, DeletionFollower deletions, Action<RollbackAction> count,
    CancellationToken cancellationToken)
{
    /// <summary>The number of writes per transaction. It shrinks if the cluster has lower limits than the default ones.</summary>
    private int _writesMax = MirrorWriter.GroupWrites;

    /// <summary>Whether a transaction of the current batch has failed, and may have taken effect nevertheless.</summary>
    private bool _isUncertain;

    public async Task RunAsync()
    {
        foreach (var batch in batches.Read())
        {
            _isUncertain = false;
            while (batch.Count > 0)
                await LiveCluster.RetryAsync(() => WriteSomeAsync(batch), cancellationToken);
        }
    }

    private static bool Is(RpcException error, StoreError known) => error.Status.Detail == known.Message;

    /// <summary>Removes the writes that it has settled from the batch.</summary>
    private async Task<bool> WriteSomeAsync(List<PlannedWrite> batch)
    {
        await deletions.CatchUpAsync();
        List<PlannedWrite> writes = [];
        foreach (var (write, action) in await batches.DecideAsync([.. batch.Take(_writesMax)]))
        {
            if (action == write.Action)
                writes.Add(write);
            else
                Settle(write, _isUncertain ? await RecheckAsync(write, action) : action);
        }

        foreach (var (write, isWritten) in writes.Zip(writes is [] ? [] : await TryExecuteAsync(writes)))
            Settle(write, isWritten ? write.Action : await RecheckAsync(write, RollbackAction.SkipModified));
        return true;

        void Settle(PlannedWrite write, RollbackAction outcome)
        {
            batch.RemoveAt(batch.FindIndex(other => ReferenceEquals(other, write)));
            count(outcome);
        }
    }

    /// <summary>The change to a key can be this rollback's own write, whose response was lost.</summary>
    private async Task<RollbackAction> RecheckAsync(PlannedWrite write, RollbackAction skip) =>
        write.IsSatisfiedBy(await cluster.FindAsync(write.Key)) ? write.Action : skip;

    /// <returns>Whether the condition of each write has held, or nothing if the writes must be tried again.</returns>
    private async Task<IEnumerable<bool>> TryExecuteAsync(List<PlannedWrite> writes)
    {
        try
        {
            if (writes is [var only])
                return [(await cluster.WriteAsync(only.ToTransaction())).Succeeded];
            var nested = writes.Select(static write => new RequestOp { RequestTxn = write.ToTransaction() });
            return (await cluster.WriteAsync(new() { Success = { nested } })).Responses.Select(
                static response => response.ResponseTxn.Succeeded);
        }
        catch (RpcException error) when (Is(error, StoreError.LeaseNotFound))
        {
            // The lease has ended since it was checked. The next attempt skips its keys.
            throw new RpcException(new Status(StatusCode.Unavailable, error.Status.Detail));
        }
        catch (RpcException error) when (Is(error, StoreError.NoSpace))
        {
            throw new AgentException(
                AgentFailureReason.NoSpace, "The store or the quota of the prefix is full. Free space, and request a new rollback.", error);
        }
        catch (RpcException error) when (writes.Count > 1 && IsOverLimit(error))
        {
            _writesMax = writes.Count / 2;
            return [];
        }
        catch (RpcException)
        {
            _isUncertain = true;
            throw;
        }

        static bool IsOverLimit(RpcException error) =>
            MirrorWriter.IsTooLarge(error) || Is(error, StoreError.TooManyOperations) || Is(error, StoreError.RequestTooLarge)
            || error.Status.Detail.Contains("exceeds the maximum", StringComparison.Ordinal);
    }
}
