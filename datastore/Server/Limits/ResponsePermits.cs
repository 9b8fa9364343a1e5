// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Limits;

/// <summary>The permits for the memory of one call's response. Not thread-safe.</summary>
/// <param name="Copies">The memory that the response needs, as a multiple of its size.</param>
internal sealed record ResponsePermits(Permit Short, Permit Large, Permit Write, int Copies) : IDisposable
{
    /// <summary>The memory for the results of reads, in bytes.</summary>
    public long ReadBytes => Short.Amount + Large.Amount;

    /// <summary>Takes more memory for a read if that needs no wait.</summary>
    /// <param name="isShort">Whether the response is still short. If not, all its memory moves to the limit on large responses.</param>
    public bool TryGrow(long bytes, bool isShort)
    {
        if (isShort)
            return Short.TryGrow(bytes) || Large.TryGrowIntoSpare(bytes);
        if (!Large.TryGrow(Short.Amount + bytes))
            return false;
        Short.Dispose();
        return true;
    }

    /// <summary>Releases some of <see cref="ReadBytes"/>.</summary>
    public void Release(long bytes)
    {
        var fromLarge = Math.Min(bytes, Large.Amount);
        Large.Release(fromLarge);
        Short.Release(bytes - fromLarge);
    }

    public void Dispose()
    {
        Short.Dispose();
        Large.Dispose();
        Write.Dispose();
    }
}
