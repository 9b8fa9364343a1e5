// SPDX-License-Identifier: Apache-2.0

using Raft.Storage.Disk;

namespace Raft.Storage.Ordered;

/// <summary>Store settings. They can be changed between restarts.</summary>
public sealed record StoreOptions
{
    /// <summary>For a database that is opened briefly, and only to be read.</summary>
    internal static StoreOptions Frugal { get; } = new() { BlockCacheBytes = 1 << 20, WriteBufferBytes = 1 << 20, OpenFilesMax = 20 };

    /// <summary>Size of the block cache in bytes. The cache uses native memory and also holds indexes and filters.</summary>
    public long BlockCacheBytes { get; init; } = 64L * 1024 * 1024;

    /// <summary>
    /// Size at which a write buffer is flushed to a file, in bytes. Up to three buffers exist: one receives writes, one is being flushed,
    /// and one absorbs a burst of writes in the meantime. After a crash, unflushed writes are replayed from the Raft log.
    /// </summary>
    public long WriteBufferBytes { get; init; } = 40L * 1024 * 1024;

    /// <summary>
    /// Number of level-0 files that triggers a compaction into the next level. RocksDB's default is 4. With 16 files, a put uses 25% less
    /// CPU time than with 8. Range reads are no slower, even though they merge all level-0 files.
    /// </summary>
    public int Level0FilesMin { get; init; } = 16;

    /// <summary>Number of files that the store keeps open, or null to keep all of them open.</summary>
    public int? OpenFilesMax { get; init; }

    /// <summary>
    /// If set, writes and flushes wait while the volume is full, instead of failing. The owner must then keep calling
    /// <see cref="RocksStore.Fit"/>, and no merge starts before the first call.
    /// </summary>
    public SpaceWait? SpaceWait { get; init; }

    /// <summary>Number of threads for flushes and compactions.</summary>
    public int BackgroundThreads { get; init; } = 2;

    /// <summary>
    /// How long a defragmentation waits for views that were opened before the latest write. Such a view retains deleted data. A read closes
    /// its view within milliseconds, but a backup can take minutes.
    /// </summary>
    public TimeSpan OldViewTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Creates a hard link, if the file system can. Tests replace it.</summary>
    internal Func<string, string, bool> TryLink { get; init; } = NativeFile.TryLink;

    /// <summary>Measures the space for a copy of the store. Tests replace it.</summary>
    internal Func<string, Volume> MeasureVolume { get; init; } = Volume.Of;
}
