// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.KeyValue.Ports;
using Raft.Protocol.Etcd;
using Raft.Serving.Watching;

namespace Raft.Node;

public sealed record NodeOptions
{
    /// <summary>Settings for the consensus core, including the ID of this member.</summary>
    public required ConsensusOptions Consensus { get; init; }

    /// <summary>
    /// The member list that the cluster returned when this member joined. It is used in place of the replicated member list until the first
    /// snapshot arrives.
    /// </summary>
    public IReadOnlyList<Member> JoinedMembers { get; init; } = [];

    /// <summary>Returns a random ID for a new member.</summary>
    public required Func<ulong> NewMemberId { get; init; }

    /// <summary>
    /// Returns the wall-clock time in Unix milliseconds. It is stored in commands, because the state machine has no other clock. It also
    /// limits the duration of a compaction step. If null, the caller sets the time of each command, and steps are limited only by size.
    /// </summary>
    public Func<long>? UnixTimeMs { get; init; }

    /// <summary>Duration of a tick in milliseconds. Used to convert lease TTLs to ticks.</summary>
    public long TickMs { get; init; } = 100;

    // ---- Requests ----

    /// <summary>Request timeout in ticks. The default matches etcd: 5 s plus two election timeouts.</summary>
    public int RequestTicks { get; init; } = 70;

    /// <summary>Maximum number of pending requests. Beyond this limit, requests are rejected.</summary>
    public int PendingRequestsMax { get; init; } = 20_000;

    /// <summary>Maximum total size of the pending requests, in bytes. Beyond this limit, requests are rejected.</summary>
    public long PendingBytesMax { get; init; } = 128L * 1024 * 1024;

    /// <summary>
    /// Whether the event loop runs the continuations of completed requests. The simulator needs this to replay runs. A server must not
    /// enable it, because request handlers would block the event loop.
    /// </summary>
    public bool RunsContinuationsInline { get; init; }

    /// <summary>
    /// Whether a leader tries to transfer leadership before it is removed. The simulator disables this, so that it tests the harder case:
    /// the transfer fails, and the leader removes itself.
    /// </summary>
    public bool TransfersLeadershipBeforeRemoval { get; init; } = true;

    // ---- State ----

    /// <summary>
    /// Maximum number of keys that a command may access in the event loop. Commands that access more keys run in the background, so
    /// that they do not delay heartbeats.
    /// </summary>
    public int KeysPerIterationMax { get; init; } = 1_000;

    /// <summary>The most records that a step of a compaction removes, unless writes outpace it, and keys that a step converts.</summary>
    public int CompactionBatchSize { get; init; } = 1_000;

    /// <summary>Maximum number of expired leases revoked per second. The rest are revoked later.</summary>
    public int LeasesRevokedPerSecond { get; init; } = 2_000;

    /// <summary>The time that a holder has to reconnect after a planned handover, in milliseconds, unless its TTL is shorter.</summary>
    public long LeaseReconnectMs { get; init; } = 5_000;

    /// <summary>The memory that one write may use, in bytes. An expired lease that needs more is revoked in batches.</summary>
    public long WriteBytesMax { get; init; } = long.MaxValue;

    /// <summary>Returns the memory of a member whose <see cref="WriteBytesMax"/> is the given size.</summary>
    public Func<long, long> GetMemoryForWrite { get; init; } = static bytes => bytes;

    /// <summary>The disk space that a member keeps free of new data, in bytes.</summary>
    public long ReserveBytes { get; init; } = 64L * 1024 * 1024;

    /// <summary>Size of the cache for recently used values, in bytes.</summary>
    public long VersionCacheBytes { get; init; } = 1024 * 1024;

    public WatchLimits Watching { get; init; } = new();

    // ---- Log compaction ----

    /// <summary>Number of applied entries after which the log is compacted (<c>--snapshot-count</c> in etcd).</summary>
    public int SnapshotEntries { get; init; } = 10_000;

    /// <summary>
    /// Total size of applied entries, in bytes, that triggers a log compaction even if the entry count has not been reached.
    /// </summary>
    public long SnapshotBytes { get; init; } = 16L * 1024 * 1024;

    /// <summary>
    /// Number of entries that remain in memory after a compaction, for followers that were briefly unreachable.
    /// Their size is limited to half of <see cref="SnapshotBytes"/>.
    /// </summary>
    public int CatchUpEntries { get; init; } = 5_000;

    /// <summary>
    /// Limit on the entries retained in memory for lagging but active followers, as a multiple of <see cref="SnapshotEntries"/> and
    /// <see cref="SnapshotBytes"/>. Older entries come from the spare log.
    /// </summary>
    public int LagFactorMax { get; init; } = 4;

    /// <summary>How long the spare log keeps entries that no member is known to need, in milliseconds.</summary>
    public long LogRetentionMs { get; init; } = 3_600_000;

    // ---- Membership ----

    /// <summary>Maximum number of learners. The default matches etcd.</summary>
    public int LearnersMax { get; init; } = 1;

    /// <summary>Whether this member keeps the cluster version from rising, so that a rollback stays possible.</summary>
    public bool HoldsClusterVersion { get; init; }

    /// <summary>Whether each leader raises the cluster version by itself, so that a command can wait for that.</summary>
    public bool RaisesClusterVersion { get; init; }

    /// <summary>The sizes at which the store changes its method.</summary>
    public StoreSizes StoreSizes { get; init; } = StoreSizes.Default;

    /// <summary>The rules for cluster versions. Only tests replace them.</summary>
    internal VersionRules VersionRules { get; init; } = VersionRules.Standard;

    /// <summary>The lease expiry rules. Only tests replace them.</summary>
    internal LeaseRules LeaseRules { get; init; } = LeaseRules.Standard;

    internal TaskCreationOptions CompletionOptions =>
        RunsContinuationsInline ? TaskCreationOptions.None : TaskCreationOptions.RunContinuationsAsynchronously;
}
