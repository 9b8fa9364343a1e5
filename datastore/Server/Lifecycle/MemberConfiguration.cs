// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using Raft.Consensus;
using Raft.Node;
using Raft.Server.Options;
using Raft.Serving.Watching;
using Raft.Storage;
using Raft.Transport;

namespace Raft.Server.Lifecycle;

/// <summary>Derives the settings for a member's components from the server options and the member identity.</summary>
internal static class MemberConfiguration
{
    /// <summary>Size of the cache for recent versions of keys. The store has its own block cache for all other data.</summary>
    private const long VersionCacheBytes = 40L << 20;

    /// <summary>
    /// Maximum number of log entries retained after log compaction, so that slightly lagging followers can catch up without a snapshot.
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
            CallTimeout = GetRequestTimeout(options),
            InitialPeers = identity.InitialMembers.ToDictionary(member => new MemberId(member.Id), member => member.PeerUrls),
        };
    }

    public static NodeOptions CreateNodeOptions(ServerOptions options, MemberIdentity identity) => new()
    {
        Consensus = new ConsensusOptions
        {
            Id = new MemberId(identity.MemberId),
            Random = RandomNumberGenerator.GetInt32,
            ElectionTicks = options.ElectionTicks,
            UncommittedBytesMax = Math.Max(256L << 20, 2L * options.MaxRequestBytes),
        },
        JoinedMembers = identity.FormedCluster ? [] : InitialIdentity.GetMembers(identity),
        NewMemberId = () => BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))),
        RequestTicks = (int)(GetRequestTimeout(options) / options.HeartbeatInterval),
        TickMs = (long)options.HeartbeatInterval.TotalMilliseconds,
        UnixTimeMs = () => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(),
        VersionCacheBytes = VersionCacheBytes,
        SnapshotEntries = options.SnapshotCount,
        CatchUpEntries = Math.Min(CatchUpEntriesMax, options.SnapshotCount),
        Watching = new WatchLimits
        {
            WatchersMax = options.MaxWatchers > 0 ? options.MaxWatchers : MemoryLimits.Watchers,
            WatchedBytesMax = MemoryLimits.WatchedKeyBytes,
            ChannelWatchersMax = options.MaxWatchersPerStream,
            QueuedBytesMax = MemoryLimits.UnsentEventBytes,
            QueuedEventsMax = MemoryLimits.UnsentEvents,
        },
    };

    /// <summary>Returns the request timeout, which is computed as in etcd.</summary>
    private static TimeSpan GetRequestTimeout(ServerOptions options) => TimeSpan.FromSeconds(5) + (2 * options.ElectionTimeout);
}
