// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.AgentApi;
using Raft.Client;

namespace Raft.Agent.RollingBack;

/// <summary>Executes the planned writes. Those of one batch run concurrently, each with its own condition.</summary>
/// <remarks>
/// Each key gets its own revision, because a watch on kube-apiserver resumes after the last revision that it has seen. It would miss the
/// remaining keys of that revision.
/// </remarks>
/// <param name="count">Receives the outcome for each key, once.</param>
internal sealed class RollbackWriter(
    LiveCluster cluster, WriteBatches batches, DeletionFollower deletions, Action<RollbackAction> count,
    CancellationToken cancellationToken)
{
    /// <summary>Whether a transaction of the current batch has failed, and may have taken effect nevertheless.</summary>
    private bool _isUncertain;

    public async Task RunAsync()
    {
        foreach (var batch in batches.Read())
        {
            _isUncertain = false;
            while (batch.Count > 0)
                await LiveCluster.Retry.RunAsync(() => WriteSomeAsync(batch), cancellationToken);
        }
    }

    /// <summary>Removes the writes that it has settled from the batch.</summary>
    private async Task<bool> WriteSomeAsync(List<PlannedWrite> batch)
    {
        await deletions.CatchUpAsync();
        List<PlannedWrite> writes = [];
        foreach (var (write, action) in await batches.DecideAsync(batch))
        {
            if (action == write.Action)
                writes.Add(write);
            else
                Settle(write, _isUncertain ? await RecheckAsync(write, action) : action);
        }

        var attempts = writes.ConvertAll(ExecuteAsync);
        await ((Task)Task.WhenAll(attempts)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (var (write, attempt) in writes.Zip(attempts).Where(static pair => pair.Second.IsCompletedSuccessfully))
            Settle(write, await attempt);

        // A failure counts only once nothing else succeeds. Under a low write rate, the last writes of each attempt time out.
        if (!attempts.Exists(static attempt => attempt.IsCompletedSuccessfully))
            await Task.WhenAll(attempts);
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

    private async Task<RollbackAction> ExecuteAsync(PlannedWrite write)
    {
        try
        {
            var response = await cluster.WriteAsync(write.ToTransaction());
            return response.Succeeded ? write.Action : await RecheckAsync(write, RollbackAction.SkipModified);
        }
        catch (RpcException error) when (error.IsLeaseMissing())
        {
            // The lease has ended since it was checked. The next attempt skips its keys.
            throw new RpcException(new Status(StatusCode.Unavailable, error.Status.Detail));
        }
        catch (RpcException error) when (error.IsNoSpace())
        {
            throw new AgentException(
                AgentFailureReason.NoSpace, "The store or the quota of the prefix is full. Free space, and request a new rollback.", error);
        }
        catch (RpcException)
        {
            _isUncertain = true;
            throw;
        }
    }
}
