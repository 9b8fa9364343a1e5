// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server;

/// <summary>The server's log messages. Their event IDs are stable.</summary>
internal static partial class LogMessages
{
    [LoggerMessage(
        1, LogLevel.Information, "Starting member {Name} (version {Version}, etcd API {ApiVersion}) with data directory {Directory}")]
    public static partial void Starting(this ILogger logger, string name, string version, string apiVersion, string directory);

    [LoggerMessage(2, LogLevel.Information, "The data directory is empty; waiting for raft.v1.Bootstrap/Initialize")]
    public static partial void AwaitingIdentity(this ILogger logger);

    [LoggerMessage(3, LogLevel.Information, "Running as member {Member:x} of cluster {Cluster:x}")]
    public static partial void IdentityKnown(this ILogger logger, ulong member, ulong cluster);

    [LoggerMessage(4, LogLevel.Information, "Member {Leader} is the leader in term {Term}")]
    public static partial void LeaderElected(this ILogger logger, string leader, ulong term);

    [LoggerMessage(5, LogLevel.Warning, "Lost the leader in term {Term}; waiting for an election")]
    public static partial void LeaderLost(this ILogger logger, ulong term);

    [LoggerMessage(98, LogLevel.Warning, "Member {Member:x} is sick ({Ailment}): {Description}")]
    public static partial void MemberSick(this ILogger logger, ulong member, Consensus.Ailment ailment, string description);

    [LoggerMessage(99, LogLevel.Information, "Member {Member:x} is no longer sick")]
    public static partial void MemberRecovered(this ILogger logger, ulong member);

    [LoggerMessage(6, LogLevel.Information, "Ready to stop; no leadership transfer is pending")]
    public static partial void ReadyToStop(this ILogger logger);

    [LoggerMessage(7, LogLevel.Critical, "Stopping the member after an unrecoverable error: {Error}")]
    public static partial void Failed(this ILogger logger, string error);

    [LoggerMessage(130, LogLevel.Debug, "The stack trace of the error that stops the member")]
    public static partial void FailureTrace(this ILogger logger, Exception error);

    [LoggerMessage(8, LogLevel.Critical, "Cannot start: {Error}")]
    public static partial void CannotStart(this ILogger logger, string error);

    [LoggerMessage(9, LogLevel.Information, "Reloaded the TLS file {File}")]
    public static partial void CertificateReloaded(this ILogger logger, string file);

    [LoggerMessage(10, LogLevel.Error, "Failed to reload the TLS file {File}; keeping its previous contents: {Error}")]
    public static partial void CertificateNotReloaded(this ILogger logger, string file, string error);

    [LoggerMessage(
        11, LogLevel.Warning, "The store size ({Size} bytes) exceeds the quota ({Quota} bytes); raising the NOSPACE alarm")]
    public static partial void QuotaExceeded(this ILogger logger, long size, long quota);

    [LoggerMessage(84, LogLevel.Information, "Rewrote the store, because {Reason}: {Before} bytes before, {After} after, {Seconds:F1} s")]
    public static partial void RewroteStore(this ILogger logger, string reason, long before, long after, double seconds);

    [LoggerMessage(
        104, LogLevel.Warning,
        "The volume is full, apart from a reserve of {Reserve} bytes. Puts fail while a majority is full. Delete keys and compact the "
        + "history, or enlarge the volume")]
    public static partial void VolumeFull(this ILogger logger, long reserve);

    [LoggerMessage(108, LogLevel.Error, "The volume has no space left, so this member waits. Enlarge it, or free space on it. {Cause}")]
    public static partial void WaitingForSpace(this ILogger logger, string cause);

    [LoggerMessage(
        85, LogLevel.Warning, "The defragmentation may not have reclaimed all space, because a backup or a long read was in progress")]
    public static partial void DefragmentationIncomplete(this ILogger logger);

    [LoggerMessage(12, LogLevel.Warning, "{Task} failed; retrying in {Delay}: {Error}")]
    public static partial void BackgroundTaskFailed(this ILogger logger, string task, TimeSpan delay, string error);

    [LoggerMessage(13, LogLevel.Warning,
        "This member ({Member}) has been removed from cluster {Cluster:x} (source: {Source}). {Action}. It cannot run again with the "
        + "data directory {Directory}. Keep that directory until you have checked that the other members have a quorum.")]
    public static partial void RemovedFromCluster(
        this ILogger logger, string member, ulong cluster, string source, string action, string directory);

    [LoggerMessage(14, LogLevel.Error, "{Method} failed unexpectedly")]
    public static partial void CallFailed(this ILogger logger, string method, Exception error);

    [LoggerMessage(15, LogLevel.Warning, "Authentication failed for user {User}: incorrect password")]
    public static partial void WrongPassword(this ILogger logger, string user);

    [LoggerMessage(
        210, LogLevel.Warning,
        "Refused to renew the lease {Lease:x16} for {Client}: {Cause}. {Omitted} earlier refusals with this cause were not logged")]
    public static partial void RenewalRefused(this ILogger logger, long lease, string client, string cause, int omitted);

    [LoggerMessage(
        16, LogLevel.Information,
        "Initial corruption check completed at revision {Revision}; compared hashes with {Responses} of {Peers} peers")]
    public static partial void CheckedAtStart(this ILogger logger, long revision, int responses, int peers);

    [LoggerMessage(27, LogLevel.Information, "Skipped the initial corruption check: the store has {Bytes} bytes, and the limit is {Limit}")]
    public static partial void InitialCheckSkipped(this ILogger logger, long bytes, long limit);

    [LoggerMessage(17, LogLevel.Critical, "This member's data matches the majority, but some peers may be corrupt: {Differences}")]
    public static partial void PeersDiffer(this ILogger logger, string differences);

    [LoggerMessage(18, LogLevel.Warning, "The corruption check skipped member {Member}: {Error}")]
    public static partial void MemberSkipped(this ILogger logger, string member, string error);

    [LoggerMessage(19, LogLevel.Warning, "Failed to complete the corruption check: {Error}")]
    public static partial void CorruptionCheckFailed(this ILogger logger, string error);

    [LoggerMessage(20, LogLevel.Debug, "Corruption check passed: {Members} members have identical data at revision {Revision}")]
    public static partial void MembersAgree(this ILogger logger, int members, long revision);

    [LoggerMessage(21, LogLevel.Critical,
        "Member {Member} reports revision {Revision} (compacted at {Compacted}), which is inconsistent with the local revision "
        + "{OwnRevision} (compacted at {OwnCompacted}); treating that member as corrupt")]
    public static partial void ImpossibleRevisions(
        this ILogger logger, string member, long revision, long compacted, long ownRevision, long ownCompacted);

    [LoggerMessage(
        22, LogLevel.Critical,
        "Detected data corruption on {Member}; raising the CORRUPT alarm, which blocks all writes. Hash mismatches: [{Differences}]")]
    public static partial void CorruptionFound(this ILogger logger, string member, string differences);

    [LoggerMessage(
        23, LogLevel.Information, "Compacting the store up to revision {Revision}, as configured by --auto-compaction-retention")]
    public static partial void AutoCompacting(this ILogger logger, long revision);

    [LoggerMessage(193, LogLevel.Information, "Compacted the store up to revision {Revision}, because it is nearly full")]
    public static partial void CompactedForQuota(this ILogger logger, long revision);

    [LoggerMessage(24, LogLevel.Warning, "Failed to compact the store up to revision {Revision}; retrying in {Delay}: {Error}")]
    public static partial void AutoCompactionFailed(this ILogger logger, long revision, TimeSpan delay, string error);

    [LoggerMessage(25, LogLevel.Warning, "Rejected the certificate {Subject}: {Reason} (connection with {Address})")]
    public static partial void CertificateRefused(this ILogger logger, string subject, string reason, string address);

    [LoggerMessage(26, LogLevel.Warning, "Leadership transfer did not complete within {Timeout}; shutting down anyway")]
    public static partial void StoppingAsLeader(this ILogger logger, TimeSpan timeout);

    [LoggerMessage(211, LogLevel.Error,
        "The stop is still {Step} after {Limit}; ending the process as soon as the store is saved. Check the disk. If it is healthy, "
        + "please report this message")]
    public static partial void StopHangs(this ILogger logger, string step, TimeSpan limit);

    [LoggerMessage(28, LogLevel.Warning,
        "Failed to save the store while stopping: {Problem}. Keep the log, from which the next start repeats the latest writes")]
    public static partial void StoreNotSaved(this ILogger logger, string problem);

    [LoggerMessage(40, LogLevel.Warning,
        "Data directory {Directory} is accessible to other users (mode {Mode}); set its mode to 700 to protect the stored keys, values "
        + "and password hashes")]
    public static partial void DataDirectoryExposed(this ILogger logger, string directory, string mode);

    [LoggerMessage(212, LogLevel.Warning, "{File} has {Damage}, which is ignored; copy that certificate again, or remove the block")]
    public static partial void CertificateSkipped(this ILogger logger, string file, string damage);

    [LoggerMessage(61, LogLevel.Error, "{File} expired on {Expiry:u} ({Subject}); TLS connections may fail until it is renewed")]
    public static partial void CertificateExpired(this ILogger logger, string file, string subject, DateTimeOffset expiry);

    [LoggerMessage(70, LogLevel.Error, "{Task} failed and will not run again until the member restarts")]
    public static partial void BackgroundTaskEnded(this ILogger logger, Exception error, string task);

    [LoggerMessage(75, LogLevel.Information, "Memory: {TotalMiB} MiB, with {CacheMiB} MiB for caches and up to {WriteMiB} MiB per write")]
    public static partial void MemoryDivided(this ILogger logger, long totalMiB, long cacheMiB, long writeMiB);

    [LoggerMessage(76, LogLevel.Warning,
        "The member has {TotalMiB} MiB of memory and may be killed under load; raise its memory limit to at least {MinimumMiB} MiB")]
    public static partial void MemoryBelowMinimum(this ILogger logger, long totalMiB, long minimumMiB);

    [LoggerMessage(80, LogLevel.Information, "Restored a backup at revision {Revision} and log index {Index}; revision bump: {Bump}")]
    public static partial void BackupRestored(this ILogger logger, long revision, ulong index, long bump);

    [LoggerMessage(81, LogLevel.Error, "Failed to restore a backup: {Problem}")]
    public static partial void RestoreFailed(this ILogger logger, string problem);

    [LoggerMessage(82, LogLevel.Warning,
        "Leaving cluster {ClusterId:x} to form cluster {NewClusterId:x} from the log up to index {Index}, including {Entries} entries that "
        + "had not been applied; later writes are lost")]
    public static partial void ForcingNewCluster(this ILogger logger, ulong clusterId, ulong newClusterId, ulong index, int entries);

    [LoggerMessage(83, LogLevel.Warning,
        "The data directory {Directory} belongs to the fenced cluster {ClusterId:x}; waiting for the pod and its volume to be replaced")]
    public static partial void Fenced(this ILogger logger, string directory, ulong clusterId);

    [LoggerMessage(90, LogLevel.Information, "Migrating the data directory {Directory}")]
    public static partial void Migrating(this ILogger logger, string directory);

    [LoggerMessage(91, LogLevel.Information, "Migrated the data directory")]
    public static partial void Migrated(this ILogger logger);

    [LoggerMessage(92, LogLevel.Information, "The cluster version is {Version}; this member supports versions up to {Supported}")]
    public static partial void ClusterVersionApplied(this ILogger logger, uint version, uint supported);

    [LoggerMessage(93, LogLevel.Information, "Converting the store to format 5: examined {Keys} keys and moved {Bytes} bytes")]
    public static partial void ConvertingStore(this ILogger logger, long keys, long bytes);

    [LoggerMessage(94, LogLevel.Information, "Converted the store to format 5")]
    public static partial void ConvertedStore(this ILogger logger);

    [LoggerMessage(
        95, LogLevel.Warning,
        "The conversion of the store waits for {Bytes} more bytes of free space {Place}. The member keeps serving. Compact and defragment "
        + "the store, or give it more space")]
    public static partial void ConversionNeedsSpace(this ILogger logger, long bytes, string place);

    [LoggerMessage(
        96, LogLevel.Error,
        "The store is damaged: {Cause}. This member serves what it can, gives no snapshots to new members, and exits once intact members "
        + "have a quorum without it. Start the members that are down, if any. If several are damaged, but one is intact, replace them one "
        + "at a time. If all are damaged, or no quorum can return, stop all members cleanly, and run raft-server snapshot salvage DATA_DIR "
        + "FILE, as docs/how-to/salvage.md describes, or restore a backup")]
    public static partial void StoreDamaged(this ILogger logger, string cause);

    [LoggerMessage(
        109, LogLevel.Warning,
        "The limit {Limit} has refused {Caller}. {State}. {Remedy} The largest holders of memory for connections, calls and responses "
        + "are: {Largest}. {Omitted} earlier refusals were not logged")]
    public static partial void LimitRefused(
        this ILogger logger, string limit, string caller, string state, string remedy, string largest, int omitted);

    [LoggerMessage(100, LogLevel.Warning, "{Notice}")]
    public static partial void SettingNotice(this ILogger logger, string notice);

    [LoggerMessage(101, LogLevel.Warning, "The variable {Variable} is not a setting and has no effect")]
    public static partial void UnknownVariable(this ILogger logger, string variable);

    [LoggerMessage(102, LogLevel.Information, "Listening on {Urls}")]
    public static partial void Listening(this ILogger logger, IEnumerable<string> urls);

    // Launchers such as Testcontainers wait for these words in etcd's log.
    [LoggerMessage(103, LogLevel.Information, "The member is ready to serve client requests")]
    public static partial void Ready(this ILogger logger);

    [LoggerMessage(
        105, LogLevel.Warning,
        "Slow request: {Method} by {Client} for key '{Key}' took {TotalMs} ms (queued {QueuedMs}, consensus {ConsensusMs}, reading "
        + "{ReadingMs}), with a response of {ResponseBytes} bytes{Wait}; {Omitted} earlier ones were not logged")]
    public static partial void SlowRequest(
        this ILogger logger, string method, string client, string key, long totalMs, long queuedMs, long consensusMs, long readingMs,
        long responseBytes, string wait, int omitted);

    [LoggerMessage(
        106, LogLevel.Warning,
        "Dropping the oldest part of the spare log; members that need it get a snapshot. Check the disk. {Error}")]
    public static partial void SpareLogLost(this ILogger logger, string error);

    [LoggerMessage(140, LogLevel.Warning, "Cannot start tracing; serving without traces: {Problem}")]
    public static partial void TracingNotStarted(this ILogger logger, string problem);

    [LoggerMessage(141, LogLevel.Warning, "Cannot export traces to {Collector}; dropping them until it accepts them: {Problem}")]
    public static partial void TracesNotExported(this ILogger logger, string collector, string problem);

    [LoggerMessage(
        110, LogLevel.Warning,
        "This member has not caught up since its start, because its store is damaged or its volume is full; serving serializable reads "
        + "and snapshots of revision {Revision}, which can lack the latest writes")]
    public static partial void ServingOldState(this ILogger logger, long revision);

    [LoggerMessage(
        192, LogLevel.Warning,
        "Sending a snapshot of revision {Revision}, which can lack the latest writes, because this member has not caught up with a leader")]
    public static partial void SavingOldState(this ILogger logger, long revision);

    [LoggerMessage(
        111, LogLevel.Warning,
        "This member has not caught up since its start, because its store is damaged or its volume is full; refusing clients, because "
        + "entries that it has not applied may change users, roles or authentication. If the cluster cannot recover, stop the member "
        + "and use `raft-server snapshot salvage`")]
    public static partial void CannotCheckPermissions(this ILogger logger);

    [LoggerMessage(
        112, LogLevel.Warning,
        "Closed the silent connection of {Client}, because {Reason}. A client that sends no pings may not notice this; {Omitted} earlier "
        + "ones were not logged")]
    public static partial void SilentConnectionClosed(this ILogger logger, string client, string reason, int omitted);

    [LoggerMessage(170, LogLevel.Warning, "{Problem}")]
    public static partial void NodeWarning(this ILogger logger, string problem);

    [LoggerMessage(107, LogLevel.Warning, "Asking clients to reconnect to another member, because this one cannot serve them: {Reason}")]
    public static partial void RedirectingClients(this ILogger logger, string reason);

    [LoggerMessage(
        190, LogLevel.Error, "Cannot write the audit log to '{Output}'; its lines wait, and are dropped when they no longer fit: {Error}")]
    public static partial void AuditOutputFailed(this ILogger logger, string output, string error);

    [LoggerMessage(191, LogLevel.Error, "Stopping although '{Output}' has not taken the last lines of the audit log; they are lost")]
    public static partial void AuditLinesLost(this ILogger logger, string output);
}
