// SPDX-License-Identifier: Apache-2.0

using Raft.Storage.Disk;

namespace Raft.Storage.Log;

/// <summary>Write-ahead log settings. They can be changed between restarts.</summary>
public sealed record LogOptions
{
    /// <summary>
    /// Preallocated segment size, in bytes. Larger segments roll over less often but free disk space later, because log compaction deletes
    /// only whole segments. Recovery reads one segment at a time into memory.
    /// </summary>
    public long SegmentBytes { get; init; } = 16L * 1024 * 1024;

    /// <summary>
    /// Size at which a frame is closed even if more writes are pending, in bytes. The limit bounds the latency of the first write in the
    /// frame. A single write may exceed the limit.
    /// </summary>
    public int FrameBytesMax { get; init; } = 4 * 1024 * 1024;

    /// <summary>
    /// Whether to zero-fill the next segment in the background. Syncing previously written blocks requires no journal commit, which on ext4
    /// halves the median sync latency and cuts the 99th percentile to a tenth. The cost is that every log block is written twice, so
    /// the filling is skipped while frames are large.
    /// </summary>
    public bool ZeroAhead { get; init; } = true;

    /// <summary>Whether compacted segments become the <see cref="SpareLog"/>, which the owner must trim, or are deleted.</summary>
    public bool KeepsSpare { get; init; }

    /// <summary>If set, a write waits while the volume is full, instead of failing.</summary>
    public SpaceWait? SpaceWait { get; init; }

    /// <summary>Returns the wall-clock time in Unix milliseconds, which dates the spare segments.</summary>
    public Func<long> UnixTimeMs { get; init; } = static () => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
}
