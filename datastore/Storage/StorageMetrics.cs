// SPDX-License-Identifier: Apache-2.0

using Raft.Metrics;

namespace Raft.Storage;

/// <summary>Write-ahead log and store metrics. Metrics that also exist in etcd use etcd's names.</summary>
public static class StorageMetrics
{
    /// <summary>All storage metrics.</summary>
    public static MetricSet All { get; } = new();

    internal static readonly Histogram LogSyncSeconds = All.Histogram(
        "etcd_disk_wal_fsync_duration_seconds", "Duration of a write-ahead log write and sync.", Histogram.Doubling(0.001, 14));

    internal static readonly Counter LogSyncs = All.Counter("raft_disk_wal_syncs_total", "Syncs of the write-ahead log.");

    internal static readonly Counter LogWrites = All.Counter(
        "raft_disk_wal_writes_total", "Writes persisted to the write-ahead log.");

    internal static readonly Counter KeysVisited = All.Counter(
        "raft_store_keys_visited_total", "Keys of the ordered store that were looked up, scanned or skipped.");

    internal static readonly Histogram StoreFlushSeconds = All.Histogram(
        "etcd_disk_backend_commit_duration_seconds", "Duration of a flush of the ordered store.", Histogram.Doubling(0.001, 14));

    internal static readonly Histogram SnapshotSeconds = All.Histogram(
        "etcd_disk_backend_snapshot_duration_seconds", "Time taken to create a snapshot.", Histogram.Doubling(0.01, 17));
}
