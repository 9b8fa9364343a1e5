// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics.CodeAnalysis;
using Grpc.Core;

namespace Raft.Server.Admission;

/// <summary>
/// Allows one expensive write in flight per member. Members apply the log in order, so a cheap write waits for all expensive writes that
/// were proposed before it. The limit on the cost of each write does not bound their total cost.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore has no wait handle, and writes use it during shutdown.")]
internal sealed class ExpensiveWriteLimiter(TimeProvider time)
{
    /// <summary>The maximum cost of a cheap write, in keys. Applying such a write takes a few milliseconds.</summary>
    public const int CheapKeysMax = 2_000;

    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private readonly SemaphoreSlim _slot = new(1);

    /// <summary>Runs the write after the earlier expensive writes have completed.</summary>
    /// <exception cref="RpcException">RESOURCE_EXHAUSTED: the write has waited for <see cref="Timeout"/> and was not started.</exception>
    /// <exception cref="OperationCanceledException">The client canceled the call while the write was queued.</exception>
    public async Task<T> RunAsync<T>(Func<Task<T>> write, CancellationToken cancellation)
    {
        using var timeout = new CancellationTokenSource(Timeout, time);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        try
        {
            await _slot.WaitAsync(ended.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new RpcException(AdmissionErrors.TooManyCalls);
        }

        try
        {
            return await write();
        }
        finally
        {
            _slot.Release();
        }
    }
}
