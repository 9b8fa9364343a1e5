// SPDX-License-Identifier: Apache-2.0

using k8s;
using k8s.Models;
using KubeOps.Abstractions.Reconciliation;

namespace Raft.Operator.Extensions.LeaderElection;

/// <summary>
/// Runs reconciliations only while this replica holds the lease. KubeOps also cancels them when the lease is lost; this class tracks
/// them so that the lease is released only after they have finished.
/// </summary>
internal sealed class Leadership
{
    private readonly Lock _lock = new();
    private CancellationTokenSource? _leading;
    private TaskCompletionSource? _idle;
    private TaskCompletionSource? _acquired;
    private int _running;

    public bool IsHeld
    {
        get
        {
            lock (_lock)
                return _leading is not null;
        }
    }

    public void Acquire()
    {
        lock (_lock)
        {
            _leading ??= new CancellationTokenSource();
            _acquired?.SetResult();
            _acquired = null;
        }
    }

    public Task WaitUntilHeldAsync()
    {
        lock (_lock)
            return _leading is null ? (_acquired ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task : Task.CompletedTask;
    }

    /// <summary>Cancels all running reconciliations and rejects new ones.</summary>
    public void Lose()
    {
        CancellationTokenSource? leading;
        lock (_lock)
            (leading, _leading) = (_leading, null);
        // Do not dispose the token source, because running reconciliations still use it.
        leading?.Cancel();
    }

    /// <summary>
    /// Runs a reconciliation with a token that is also canceled when the lease is lost. If this replica does not hold the lease, returns
    /// success immediately, because the next leader reconciles all entities anyway.
    /// </summary>
    public async Task<ReconciliationResult<T>> RunAsync<T>(
        T entity, Func<T, CancellationToken, Task<ReconciliationResult<T>>> reconcile, CancellationToken cancellationToken)
        where T : IKubernetesObject<V1ObjectMeta>
    {
        CancellationToken leading;
        lock (_lock)
        {
            if (_leading is null)
                return ReconciliationResult<T>.Success(entity);
            leading = _leading.Token;
            _running++;
        }

        using var combined = CancellationTokenSource.CreateLinkedTokenSource(leading, cancellationToken);
        try
        {
            return await reconcile(entity, combined.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (leading.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            return ReconciliationResult<T>.Success(entity);
        }
        finally
        {
            lock (_lock)
            {
                if (--_running == 0)
                    _idle?.TrySetResult();
            }
        }
    }

    /// <summary>Waits until no reconciliation is running.</summary>
    public Task WaitUntilIdleAsync()
    {
        lock (_lock)
        {
            if (_running == 0)
                return Task.CompletedTask;
            if (_idle is null or { Task.IsCompleted: true })
                _idle = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return _idle.Task;
        }
    }
}
