// SPDX-License-Identifier: Apache-2.0

namespace Raft.Storage.Ordered;

/// <summary>The sizes of a store, in bytes.</summary>
/// <param name="Total">Its files and buffers, without compression.</param>
/// <param name="InUse">The live part of them.</param>
/// <param name="Disk">Its files as they are stored, and its buffers.</param>
internal readonly record struct StoreBytes(long Total, long InUse, long Disk);

/// <summary>
/// Caches the store size for half a second, because measuring it makes RocksDB take its mutex and iterate over all files.
/// </summary>
internal sealed class StoreSize
{
    private const long MaxAgeMilliseconds = 500;

    private Measurement? _last;

    /// <summary>Returns the size. The measurement is never older than the latest call to <see cref="Invalidate"/>.</summary>
    public StoreBytes Get(Func<StoreBytes> measure)
    {
        var last = Volatile.Read(ref _last);
        var now = Environment.TickCount64;
        if (last?.Size is { } size && now - last.At <= MaxAgeMilliseconds) return size;
        size = measure();

        // Do not cache the measurement if the cache was invalidated in the meantime: a stale size could raise the NOSPACE alarm again.
        Interlocked.CompareExchange(ref _last, new(now, size), last);
        return size;
    }

    public void Invalidate() => Volatile.Write(ref _last, new(0, null));

    private sealed record Measurement(long At, StoreBytes? Size);
}
