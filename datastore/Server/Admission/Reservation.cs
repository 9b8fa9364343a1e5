// SPDX-License-Identifier: Apache-2.0

using System.Net;
using Raft.Server.Accounting;

namespace Raft.Server.Admission;

/// <summary>The memory that one call has reserved from a <see cref="MemoryBudget"/>. Not thread-safe.</summary>
/// <param name="holder">The caller, if the memory is that of a response.</param>
internal sealed class Reservation(MemoryBudget budget, IPAddress client, Holder? holder) : IDisposable
{
    /// <summary>How often a waiting call looks for streams that have stopped reading.</summary>
    private static readonly TimeSpan StallCheckInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>The reserved memory in bytes.</summary>
    public long Bytes { get; private set; }

    /// <summary>Reserves more memory if it is available. Always succeeds if no other call holds a reservation.</summary>
    public bool TryReserve(long bytes)
    {
        if (bytes <= 0)
        {
            return true;
        }

        if (!budget.TryReserve(client, Bytes, bytes))
        {
            return false;
        }

        Bytes += bytes;
        holder?.Add(Resource.ResponseBytes, bytes);
        return true;
    }

    /// <summary>Reserves more memory as soon as it is available. Returns false on timeout.</summary>
    /// <exception cref="OperationCanceledException">The client has canceled the call.</exception>
    public async ValueTask<bool> ReserveAsync(long bytes, TimeSpan timeout, TimeProvider time, CancellationToken cancellation)
    {
        if (TryReserve(bytes))
        {
            return true;
        }

        using var expired = new CancellationTokenSource(timeout, time);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(expired.Token, cancellation);
        while (true)
        {
            // Subscribe before trying again, so that a release right after a failed attempt is not missed.
            var released = budget.WaitForReleaseAsync();
            if (TryReserve(bytes))
            {
                return true;
            }

            budget.Sends.EndStalled(time);
            await released.WaitAsync(StallCheckInterval, time, ended.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellation.ThrowIfCancellationRequested();
            if (expired.IsCancellationRequested)
            {
                return false;
            }
        }
    }

    /// <summary>Releases part of the reservation.</summary>
    public void Release(long bytes)
    {
        if (bytes > 0)
        {
            Bytes -= bytes;
            holder?.Add(Resource.ResponseBytes, -bytes);
            budget.Release(client, bytes);
        }
    }

    /// <summary>Releases the entire reservation.</summary>
    public void Dispose() => Release(Bytes);
}
