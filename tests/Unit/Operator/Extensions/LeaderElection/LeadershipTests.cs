// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using KubeOps.Abstractions.Reconciliation;
using Raft.Operator.Extensions.LeaderElection;

namespace Raft.Operator.Extensions.Tests.LeaderElection;

public sealed class LeadershipTests
{
    private readonly Leadership _leadership = new();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task No_reconciliation_starts_without_the_lease()
    {
        var result = await _leadership.RunAsync<V1ConfigMap>(new(), (_, _) => throw new InvalidOperationException("started"), Stop);

        Assert.True(result.IsSuccess);
        Assert.Null(result.RequeueAfter);
    }

    [Fact]
    public async Task Losing_the_lease_cancels_running_reconciliations()
    {
        _leadership.Acquire();
        var running = _leadership.RunAsync<V1ConfigMap>(
            new(),
            async (entity, cancellationToken) =>
            {
                await Task.Delay(Timeout.Infinite, cancellationToken);
                return ReconciliationResult<V1ConfigMap>.Success(entity);
            },
            Stop);
        var idle = _leadership.WaitUntilIdleAsync();
        Assert.False(idle.IsCompleted);

        _leadership.Lose();

        Assert.True((await running).IsSuccess);
        await idle;
        Assert.False(_leadership.IsHeld);
    }

    [Fact]
    public async Task Reconciliations_resume_after_the_lease_is_reacquired()
    {
        _leadership.Acquire();
        _leadership.Lose();
        _leadership.Acquire();

        var result = await _leadership.RunAsync<V1ConfigMap>(
            new(), (entity, token) => Task.FromResult(ReconciliationResult<V1ConfigMap>.Success(entity, token.IsCancellationRequested ? null : TimeSpan.Zero)), Stop);

        Assert.Equal(TimeSpan.Zero, result.RequeueAfter);
    }
}
