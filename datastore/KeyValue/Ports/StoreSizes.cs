// SPDX-License-Identifier: Apache-2.0

namespace Raft.KeyValue.Ports;

/// <summary>
/// The sizes at which the store changes its method. Tests choose small ones, so that a few keys reach every path. Members with
/// different sizes store the same data, so a size that belongs to a format, or decides the result of a log entry, cannot be listed here.
/// </summary>
public sealed record StoreSizes
{
    public static StoreSizes Default { get; } = new();

    // ---- Writes ----

    /// <summary>The size of the changes at which a batch of log entries ends. Small entries can replace large values.</summary>
    public int BatchBytes { get; init; } = 2 * 1024 * 1024;

    /// <summary>The number of deletes above which they are written in bulk, and as a range if they are neighbors.</summary>
    public int SingleDeletesMax { get; init; } = 1_000;

    /// <summary>The number of lookups after which a cursor tries to follow the keys. Scattered keys waste its seek.</summary>
    public int LookupsPerSeek { get; init; } = 128;

    /// <summary>
    /// The memory for the garbage that a compaction marks at a time. It holds a million large values. Each further pass can make the
    /// store rewrite their files.
    /// </summary>
    public int GarbageBytes { get; init; } = 12 * 1024 * 1024;

    /// <summary>The number of tombstones or revisions that one step of a compaction deletes as a range.</summary>
    public int SweepRunLength { get; init; } = 4_096;

    /// <summary>A step of a compaction ends once it has read this many bytes of changes. Other writes wait for it.</summary>
    public int CompactionStepBytes { get; init; } = 4 * 1024 * 1024;

    /// <summary>A step of a conversion ends once it has moved this many bytes. Other writes wait for it.</summary>
    public int ConversionStepBytes { get; init; } = 1024 * 1024;

    // ---- Counts and hashes ----

    /// <summary>The number of keys to scan beyond a limit before counting the rest. For smaller ranges, scanning is cheaper.</summary>
    public int ScannedKeysMax { get; init; } = 32;

    /// <summary>The size of a new run in the summary. With at most twice that, a count stays within the limits of a cheap read.</summary>
    public int RunKeys { get; init; } = 256;

    /// <summary>The number of keys that one refinement of the summary scans. It bounds the commits that are kept meanwhile.</summary>
    public int RefinementKeys { get; init; } = 32_768;

    /// <summary>The number of large values that a hash collects, and then reads in the order of their storage. They need 12 MiB.</summary>
    public int DeferredValuesMax { get; init; } = 1 << 19;

    // ---- History ----

    /// <summary>The memory for the newest changes. A member derives it from its own memory.</summary>
    public int RecentHistoryBytes { get; init; } = 16 * 1024;

    /// <summary>
    /// The number of changes that can be scanned in the time that the lookup of a version takes. A conservative value: the measured times
    /// are 0.25 µs per change and 36 µs per lookup.
    /// </summary>
    public int ChangesPerLookup { get; init; } = 64;

    /// <summary>The size of the versions at which a search stops. In format 4, a small record can belong to a large value.</summary>
    public int FoundBytesMax { get; init; } = 8 * 1024 * 1024;

    /// <summary>The number of revisions that a list of changes reads at a time.</summary>
    public int WindowRevisions { get; init; } = 128;

    /// <summary>About 50 ms of work. Between two pages of changes, other reads get their turn, and the client can stop.</summary>
    public int ChangePageCost { get; init; } = 50_000;

    public int ChangePageBytes { get; init; } = 1 << 20;
}
