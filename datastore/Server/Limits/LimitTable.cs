// SPDX-License-Identifier: Apache-2.0

using Raft.Server.Settings;
using static Raft.Server.Limits.LimitUnit;

namespace Raft.Server.Limits;

/// <summary>
/// All limits of a member, in the order in which a call meets them. Metrics, trailers and the log use their names, so a released name must
/// stay. <c>make docs-update</c> copies this table into the manual.
/// </summary>
/// <param name="rows">Collects the rows while they are created.</param>
internal sealed class LimitTable(ServerOptions options, DescriptorLimits descriptors, int cores, List<Limit> rows)
{
    private const string Waits = "waits", Closed = "closed connection", Canceled = "canceled watch";
    private const string Exhausted = "`ResourceExhausted`", Unavailable = "`Unavailable`";
    private const string WaitsForMemory = $"{Waits}; {Exhausted} without a deadline";
    private const string SlowReaders = "Find the clients that read slowly, or add memory.";
    private const string OtherMember = "Retry later, or use another member.";

    public LimitTable(ServerOptions options)
        : this(options, DescriptorLimits.Detected, Environment.ProcessorCount, [])
    {
    }

    public IReadOnlyList<Limit> All => rows;

    // ---- Connections ----

    public Limit ClientConnections { get; } = Add(
        rows, "client_connections", "file descriptors", descriptors.ClientConnections, Count, Sharing.LargestHolders, Closed,
        "Find the client that leaks connections, or raise the limit on descriptors.");

    public Limit PeerConnections { get; } = Add(
        rows, "peer_connections", "file descriptors", descriptors.PeerConnections, Count, Sharing.None, Closed,
        "Find the program that keeps connections to the peer port open.");

    public Limit MetricsConnections { get; } = Add(
        rows, "metrics_connections", "file descriptors", descriptors.MetricsConnections, Count, Sharing.None, Closed,
        "Find the program that keeps connections to the metrics port open.");

    public Limit ConnectionMemory { get; } = Add(
        rows, "connection_memory", "memory of connections and open calls", options.Memory.GetCallerBytes(options.OpenCallsMax), Bytes,
        Sharing.LargestHolders, $"{Closed}, {Exhausted} or {Unavailable}",
        "Find the client that leaks connections or streams, or add memory.");

    public Limit TlsHandshakes { get; } = Add(
        rows, "tls_handshakes", "CPU time of established calls", Math.Max(1, cores / 2), Count, Sharing.None, Waits,
        "Add cores, or let clients keep their connections.");

    // ---- Requests ----

    public Limit OpenCalls { get; } = Add(
        rows, "open_calls", "memory of open calls", options.OpenCallsMax, Count, Sharing.LargestHolders, $"{Exhausted} or {Unavailable}",
        "Find the client that leaks streams, or add memory or raise --max-open-calls.");

    public Limit RequestMemory { get; } = Add(
        rows, "request_memory", "memory of requests of 4 KiB or more", options.Memory.RequestBytes, Bytes, Sharing.ThreeQuarters, Exhausted,
        "Send fewer large requests at a time, or add memory.");

    public Limit RequestPause { get; } = Add(
        rows, "request_pause", "memory of incomplete requests; the next 16 KiB must arrive in this time", 10, Seconds, Sharing.PerCall,
        "`DeadlineExceeded`", "Check the client and its network.");

    public Limit PasswordHashes { get; } = Add(
        rows, "password_hashes", "CPU time", Math.Max(1, cores / 2), Count, Sharing.AddressTurns,
        $"{Waits}; {Unavailable} if its deadline is too near",
        "Use certificates instead of passwords, lengthen the timeout of logins, or add cores.");

    public Limit WaitingLogins { get; } = Add(
        rows, "waiting_logins", "open calls of other clients", Math.Max(256, options.OpenCallsMax / 4), Count, Sharing.AddressPlaces,
        Unavailable, "Use certificates instead of passwords, or add cores.");

    public Limit LeaseRenewals { get; } = Add(
        rows, "lease_renewals", "pending requests of other clients", 2_000, Count, Sharing.None, Waits,
        "Renew less often, or use fewer leases.");

    // ---- Writes ----

    public Limit WaitingWrites { get; } = Add(
        rows, "waiting_writes", "memory", options.OpenCallsMax, Count, Sharing.TenantPlaces, Exhausted,
        "Send fewer writes at a time, or remove the cause of their wait.");

    public Limit WaitingWriteMemory { get; } = Add(
        rows, "waiting_write_memory", "memory", options.Memory.RequestBytes, Bytes, Sharing.TenantPlaces, Exhausted,
        "Send fewer large writes at a time, remove the cause of their wait, or add memory.");

    public Limit ExpensiveWrites { get; } = Add(
        rows, "expensive_writes", "latency of other writes", 1, Count, Sharing.UserTurns, Waits,
        "Delete or compare fewer keys in one request.");

    public Limit WriteMemory { get; } = Add(
        rows, "write_memory", "memory of a write for the pairs that it deletes, replaces or returns", options.Memory.WriteBytes, Bytes,
        Sharing.PerCall, Exhausted, "Write in parts, omit prev_kv, or add memory. Many connections lower this limit.");

    public Limit WriteRate { get; } = Add(
        rows, "write_rate", "the write rates of quotas; each quota lets one write pay at a time", 1, Bytes, Sharing.UserTurns, Waits,
        "Write less, or raise the write rate of the quota.");

    public Limit WriteWindow { get; } = Add(
        rows, "write_window", "fairness, because the log cannot reorder writes", 2 << 20, Bytes, Sharing.UserTurns, Waits,
        "Write less, or use faster disks.");

    public Limit PendingRequests { get; } = Add(
        rows, "pending_requests", "memory of writes and linearizable reads", 20_000, Count, Sharing.None, Exhausted,
        "Check that the cluster has a leader, and send fewer requests at a time.");

    public Limit PendingRequestMemory { get; } = Add(
        rows, "pending_request_memory", "memory of writes", options.Memory.RequestBytes * 3 / 2, Bytes, Sharing.None, Exhausted,
        "Check that the cluster has a leader, or add memory.");

    public Limit LeaderBacklog { get; } = Add(
        rows, "leader_backlog", "memory of uncommitted entries; a follower counts any refusal by its leader here",
        Math.Max(2 * options.Memory.RequestBytes, 2L * options.MaxRequestBytes), Bytes, Sharing.None, Exhausted,
        "Check the disks and the network of the followers.");

    // ---- Reads ----

    public Limit ExpensiveReads { get; } = Add(
        rows, "expensive_reads", "threads and memory of long scans", Math.Min(4 * cores, options.Memory.Scans), Count, Sharing.UserTurns,
        Waits, "List less often, or add cores and memory.");

    public Limit ReadCores { get; } = Add(
        rows, "read_cores", "one core for writes", Math.Max(1, cores - 1), Count, Sharing.UserTurns, Waits,
        "List less often, or add cores.");

    public Limit ReadDuration { get; } = Add(
        rows, "read_duration", "purging of deleted entries, which an open read prevents", 30, Seconds, Sharing.PerCall, Exhausted,
        "Read smaller ranges.");

    public Limit ResponsePairs { get; } = Add(
        rows, "response_pairs", "short pauses of the garbage collector", 2_000_000, Count, Sharing.PerCall, Exhausted, "Read in pages.");

    public Limit ResponseSize { get; } = Add(
        rows, "response_size", "memory of a response that is not a list", options.Memory.SingleResponseBytes, Bytes, Sharing.PerCall,
        Exhausted, "Read in pages, or add memory.");

    // ---- Responses ----

    public Limit ShortResponses { get; } = Add(
        rows, "short_responses", "memory of responses from 16 KiB to 2 MiB", options.Memory.ResponseBytes / 4, Bytes, Sharing.ThreeQuarters,
        WaitsForMemory, SlowReaders);

    public Limit ListParts { get; } = Add(
        rows, "list_parts", "memory of the part that each long list is sending", options.Memory.ResponseBytes / 4, Bytes,
        Sharing.ThreeQuarters, WaitsForMemory, SlowReaders);

    public Limit LargeResponses { get; } = Add(
        rows, "large_responses", "memory of larger responses and events, and of the pairs that lists read ahead or sort",
        options.Memory.ResponseBytes / 2, Bytes, Sharing.ThreeQuarters, WaitsForMemory, SlowReaders);

    public Limit WriteResponses { get; } = Add(
        rows, "write_responses", "memory of responses to writes", options.Memory.ResponseBytes / 2, Bytes, Sharing.ThreeQuarters,
        $"{Waits}; `AlreadyExists` after 5 s", SlowReaders);

    public Limit WaitingResponses { get; } = Add(
        rows, "waiting_responses", "memory of complete responses that wait for one of these four limits", options.Memory.ResponseBytes,
        Bytes, Sharing.None, $"{Exhausted}, or `AlreadyExists` for a write", SlowReaders);

    // ---- Watches ----

    public Limit Watches { get; } = Add(
        rows, "watches", "memory", options.WatchersMax, Count, Sharing.LargestHolders, Canceled,
        "Find the client that leaks watches, or add memory or raise --max-watchers.");

    public Limit WatchesPerStream { get; } = Add(
        rows, "watches_per_stream", "latency of the stream", options.MaxWatchersPerStream, Count, Sharing.PerCall, Canceled,
        "Use more streams, or raise --max-watchers-per-stream.");

    public Limit WatchedKeys { get; } = Add(
        rows, "watched_keys", "memory of the keys of all watches", options.Memory.WatchedKeyBytes, Bytes, Sharing.None, Canceled,
        "Watch shorter keys or prefixes, or add memory.");

    public Limit UnsentEventMemory { get; } = Add(
        rows, "unsent_event_memory", "memory", options.Memory.UnsentEventBytes, Bytes, Sharing.None, "late events", SlowReaders);

    public Limit UnsentEvents { get; } = Add(
        rows, "unsent_events", "memory", options.Memory.UnsentEvents, Count, Sharing.None, Unavailable, SlowReaders);

    public Limit WatchSenders { get; } = Add(
        rows, "watch_senders", "the queue of the thread pool", 64, Count, Sharing.None, "late events", "Add cores.");

    public Limit WideChanges { get; } = Add(
        rows, "wide_changes", "CPU time of writes, while changes that match more than 64 watchers keep the member busy",
        25 * cores, PercentOfCore, Sharing.None, "late events", "Change widely watched keys less often, or add cores.");

    // ---- Work on the whole store ----

    public Limit SnapshotExports { get; } = Add(
        rows, "snapshot_exports", "memory of `etcdctl snapshot save`", 2, Count, Sharing.None, Exhausted, OtherMember);

    public Limit BackupSnapshots { get; } = Add(
        rows, "backup_snapshots", "disk space of obsolete files", 2, Count, Sharing.None, Exhausted, OtherMember);

    public Limit BackupHashes { get; } = Add(
        rows, "backup_hashes", "disk space of obsolete files", 4, Count, Sharing.None, Exhausted, OtherMember);

    public Limit LogStreams { get; } = Add(
        rows, "log_streams", "memory of log archives", 8, Count, Sharing.None, Exhausted, OtherMember);

    public Limit ClientHashes { get; } = Add(
        rows, "client_hashes", "CPU time", 4, Count, Sharing.None, Waits, "Request fewer hashes at a time.");

    public Limit CorruptionHashes { get; } = Add(
        rows, "corruption_hashes", "CPU time", 1, Count, Sharing.None, Waits, "Lengthen --corrupt-check-time.");

    public Limit StoreWork { get; } = Add(
        rows, "store_work", "CPU time of clients, while jobs delay them", 25 * Math.Clamp(cores, 2, 20), PercentOfCore, Sharing.None,
        "slow jobs", "Add cores.");

    private static Limit Add(
        List<Limit> rows, string name, string protects, long size, LimitUnit unit, Sharing sharing, string outcome, string remedy)
    {
        rows.Add(new(name, protects, size, unit, sharing, outcome, remedy));
        return rows[^1];
    }
}
