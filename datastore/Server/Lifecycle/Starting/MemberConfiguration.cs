// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using Raft.Consensus;
using Raft.Node;
using Raft.Server.Limits;
using Raft.Server.Limits.Pacing;
using Raft.Server.Settings;
using Raft.Serving.Watching;
using Raft.Storage;
using Raft.Storage.Log;
using Raft.Storage.Ordered;
using Raft.Transport;

namespace Raft.Server.Lifecycle.Starting;

/// <summary>Derives the settings for a member's components from the server options and the member identity.</summary>
internal static class MemberConfiguration
{
    /// <summary>
    /// Maximum number of log entries that stay in memory after a log compaction, for slightly lagging followers.
    /// </summary>
    private const int CatchUpEntriesMax = 5_000;

    /// <summary>Adds the member identity and the peers' known data directory IDs to the connection settings.</summary>
    public static PeerOptions CreatePeerOptions(PeerOptions connections, ServerOptions options, DataDirectory directory)
    {
        var identity = directory.Identity!;
        return connections with
        {
            ClusterId = identity.ClusterId,
            Self = new MemberId(identity.MemberId),
            DirectoryId = identity.DirectoryId,
            Directories = new PeerDirectories(directory.ReadPeerDirectories(), directory.WritePeerDirectories),
            GetClusterVersion = () => directory.ClusterVersion,
            CallTimeout = GetRequestTimeout(options),
            InitialPeers = identity.InitialMembers.ToDictionary(member => new MemberId(member.Id), member => member.PeerUrls),
        };
    }

    public static StoreOptions CreateStoreOptions(ServerOptions options) => new()
    {
        BlockCacheBytes = options.Memory.BlockCacheBytes,
        WriteBufferBytes = options.Memory.WriteBufferBytes,
        Level0FilesMin = options.Memory.UnmergedFiles,
        OpenFilesMax = DescriptorLimits.Detected.StoreFiles,
    };

    /// <summary>Recovery reads whole segments into memory, so their size follows that of the log.</summary>
    public static LogOptions CreateLogOptions(ServerOptions options) =>
        new() { SegmentBytes = GetLogBytes(options) >> 20 << 20, KeepsSpare = true };

    public static NodeOptions CreateNodeOptions(ServerOptions options, LimitTable limits, MemberIdentity identity) => new()
    {
        Consensus = new ConsensusOptions
        {
            Id = new MemberId(identity.MemberId),
            Random = RandomNumberGenerator.GetInt32,
            ElectionTicks = options.ElectionTicks,
            SlowResignationPauseTicks = (int)(TimeSpan.FromMinutes(10) / options.HeartbeatInterval),
            AppendBytesInFlightMax = Math.Max(8L << 20, 2 * options.Memory.LogBytes),
            UncommittedBytesMax = limits.LeaderBacklog.Capacity,
        },
        JoinedMembers = identity.FormedCluster ? [] : InitialIdentity.GetMembers(identity),
        LearnersMax = options.MaxLearners,
        HoldsClusterVersion = options.HoldClusterVersion,
        RaisesClusterVersion = options.RaisesClusterVersion,
        NewMemberId = () => BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))),
        RequestTicks = (int)(GetRequestTimeout(options) / options.HeartbeatInterval),
        TickMs = (long)options.HeartbeatInterval.TotalMilliseconds,
        UnixTimeMs = () => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(),
        VersionCacheBytes = options.Memory.VersionCacheBytes,
        StoreSizes = new() { RecentHistoryBytes = options.Memory.RecentHistoryBytes },
        PendingRequestsMax = (int)limits.PendingRequests.Capacity,
        PendingBytesMax = limits.PendingRequestMemory.Capacity,
        WriteBytesMax = options.Memory.WriteBytes,
        GetMemoryForWrite = MemoryLimits.GetTotalForWrite,
        SnapshotBytes = GetLogBytes(options),
        ReserveBytes = Volume.Of(options.DataDirectory).ReserveBytes,
        LogRetentionMs = (long)options.LogRetention.TotalMilliseconds,
        SnapshotEntries = options.SnapshotCount,
        CatchUpEntries = Math.Min(CatchUpEntriesMax, options.SnapshotCount),
        Watching = new WatchLimits
        {
            WatchersMax = (int)limits.Watches.Capacity,
            WatchedBytesMax = limits.WatchedKeys.Capacity,
            ChannelWatchersMax = (int)limits.WatchesPerStream.Capacity,
            QueuedBytesMax = limits.UnsentEventMemory.Capacity,
            PublishedBytesMax = limits.UnsentEventMemory.Capacity / 2,
            PreviousBytesMax = options.Memory.WriteBytes / 3,
            QueuedEventsMax = limits.UnsentEvents.Capacity,
        },
    };

    /// <summary>Lets the limits that a member's components enforce report their use.</summary>
    public static void ReportUse(LimitTable limits, Node.Node node, StorePace pace, FleetQueue fleet)
    {
        limits.PendingRequests.GetUsed = () => node.Backlog.Requests;
        limits.PendingRequestMemory.GetUsed = () => node.Backlog.Bytes;
        limits.LeaderBacklog.GetUsed = () => node.Backlog.UncommittedBytes;
        limits.Watches.GetUsed = () => node.Watches.WatcherCount;
        limits.WatchedKeys.GetUsed = () => node.Watches.WatchedBytes;
        limits.UnsentEventMemory.GetUsed = () => node.Watches.QueuedBytes;
        limits.UnsentEvents.GetUsed = () => node.Watches.PendingEvents;
        limits.WideChanges.GetUsed = () => (long)(fleet.UsedPart * limits.WideChanges.Capacity);
        limits.StoreWork.GetUsed = () => pace.UsedPercent;
    }

    /// <summary>Returns the request timeout, which is computed as in etcd.</summary>
    public static TimeSpan GetRequestTimeout(ServerOptions options) => TimeSpan.FromSeconds(5) + (2 * options.ElectionTimeout);

    /// <summary>The log can be five times this size, which must be a small part of the volume.</summary>
    private static long GetLogBytes(ServerOptions options) =>
        Math.Min(options.Memory.LogBytes, Math.Max(1 << 20, Volume.Of(options.DataDirectory).TotalBytes / 64));
}
