// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Raft.Consensus;
using Raft.Metrics;
using Raft.Node;
using Raft.Protocol.Etcd;
using Raft.Server.Lifecycle;
using Raft.Server.Lifecycle.Running;
using Raft.Server.Settings;

namespace Raft.Server.Monitoring.Metrics;

/// <summary>
/// Member metrics. Metrics that also exist in etcd use the same names, so that etcd dashboards and alerts work unchanged.
/// </summary>
internal sealed class ServerMetrics
{
    private readonly MemberHost _host;
    private readonly ServerOptions _options;

    public ServerMetrics(MemberHost host, ServerOptions options)
    {
        (_host, _options) = (host, options);
        AddConsensus();
        AddStore();
        AddWatches();
        AddLeases();
        AddStandby();
        AddVersions();
        HealthSuccesses = All.Counter("etcd_server_health_success", "Requests to /health that succeeded.");
        HealthFailures = All.Counter("etcd_server_health_failures", "Requests to /health that failed.");
        WatchSends = new(All);
    }

    public MetricSet All { get; } = new();

    public WatchSendMetrics WatchSends { get; }

    public Counter HealthSuccesses { get; }

    public Counter HealthFailures { get; }

    private void AddConsensus()
    {
        Gauge(
            "etcd_server_has_leader", "Whether this member has a leader.",
            static member => Status(member).Leader == MemberId.None ? 0 : 1);
        Gauge("etcd_server_is_leader", "Whether this member is the leader.", static member => member.Node.Status.IsLeader ? 1 : 0);
        Gauge("etcd_server_is_learner", "Whether this member is a learner.", static member => member.Node.Status.IsLearner ? 1 : 0);
        All.ObserveInfo(
            "raft_server_ailment", "The ailment of this member, or None.", "ailment", () => _host.Running?.Health.Ailment.ToString());
        Counter("etcd_server_leader_changes_seen_total", "Leader changes seen.", static member => Counters(member).LeaderChanges);
        Counter("etcd_server_proposals_failed_total", "Proposals that failed.", static member => Counters(member).ProposalsFailed);
        Gauge("etcd_server_proposals_committed_total", "Proposals committed.", static member => Status(member).Commit.Value);
        Gauge("etcd_server_proposals_applied_total", "Proposals applied.", static member => Status(member).Applied.Value);
        Gauge(
            "etcd_server_proposals_pending", "Proposals that are not committed yet.", static member => member.Node.Status.PendingProposals);
        Counter("etcd_server_slow_apply_total", "Batches that took over 100 ms to apply.", static member => Counters(member).SlowApplies);
        Counter(
            "etcd_server_heartbeat_send_failures_total", "Heartbeats that this member has sent more than one interval late as the leader.",
            static member => member.LateHeartbeats);
        Counter(
            "etcd_server_slow_read_indexes_total", "Batches of linearizable reads that have waited 500 ms for their read index.",
            static member => Counters(member).SlowReadIndexes);
        Gauge("raft_server_voters", "Voting members of the cluster.", static member => Status(member).Configuration.Voters.Count);
        Gauge("raft_server_cluster_version", "Current cluster version.", static member => member.Node.ClusterVersion);
        Gauge("raft_server_term", "Current Raft term.", static member => Status(member).Term.Value);
        Counter("raft_server_linearizable_reads_total", "Reads that a quorum confirmed.", static member => Counters(member).Reads);
        Counter("raft_server_log_compactions_total", "Compactions of the Raft log.", static member => Counters(member).Compactions);
    }

    private void AddStore()
    {
        Gauge(
            "etcd_mvcc_db_total_size_in_bytes", "Size of the store before compression. The quota limits it.",
            static member => member.Files.SizeBytes.Total);
        Gauge("raft_server_store_disk_bytes", "Size of the store on disk, after compression.", static member => member.Files.DiskBytes);
        Gauge(
            "etcd_mvcc_db_total_size_in_use_in_bytes", "Size of the live data in the store.",
            static member => member.Rewrites.SizeBytes.InUse);
        Gauge("etcd_server_quota_backend_bytes", "Store size that triggers the NOSPACE alarm.", _ => _options.QuotaBackendBytes);
        Gauge(
            "raft_server_quota_used_bytes", "Size of the store. With quota compaction, size of its keys without their history.",
            static member => member.Space.QuotaUsedBytes);
        Counter("etcd_mvcc_range_total", "Range reads executed by this member.", static member => member.Store.Operations.Ranges);
        Counter("etcd_debugging_mvcc_range_total", "Equals etcd_mvcc_range_total.", static member => member.Store.Operations.Ranges);
        Gauge("etcd_disk_defrag_inflight", "Whether the store is being rewritten.", static member => member.Rewrites.IsRunning ? 1 : 0);
        Gauge("etcd_debugging_auth_revision", "Current revision of the users and roles.", static member => member.Store.Auth.Revision);
        Counter("etcd_mvcc_put_total", "Puts executed by this member.", static member => member.Store.Operations.Puts);
        Counter("etcd_mvcc_delete_total", "Range deletes executed by this member.", static member => member.Store.Operations.Deletes);
        Counter(
            "etcd_mvcc_txn_total", "Multi-operation transactions executed by this member.",
            static member => member.Store.Operations.Transactions);
        All.ObserveGauge(
            "etcd_debugging_mvcc_keys_total", "Keys at the current revision.", () => _host.Running?.Store.Summaries.Total?.Keys);
        Gauge("etcd_debugging_mvcc_current_revision", "Current revision of the store.", static member => member.Store.Revision);
        Gauge(
            "etcd_debugging_mvcc_compact_revision", "Compacted revision of the store.",
            static member => member.Store.CompactedRevision);
        Gauge("raft_server_nospace_alarms", "Active NOSPACE alarms in the cluster.", static member => Alarms(member, AlarmType.Nospace));
        Gauge("raft_server_corrupt_alarms", "Active CORRUPT alarms in the cluster.", static member => Alarms(member, AlarmType.Corrupt));
        Counter(
            "raft_server_corruption_checks_total", "Corruption checks run by this member as the leader.",
            static member => member.Corruption.Checks);
        Counter(
            "raft_server_corruption_found_total", "Corruption checks that found a mismatch.", static member => member.Corruption.Found);
        All.ObserveGauge("raft_server_volume_bytes", "Size of the volume that contains the data directory.", () => Volume()?.TotalSize);
        All.ObserveGauge(
            "raft_server_volume_free_bytes", "Free space on the volume that contains the data directory, including the spare log.",
            () => Volume()?.AvailableFreeSpace + (_host.Running?.SpareLogBytes ?? 0));
        All.ObserveGauge(
            "raft_server_room_bytes", "Bytes that the volumes of a majority can still store. Absent until the leader has reported it.",
            () => _host.Running?.Node.Status.QuorumRoom);
        Gauge("raft_server_spare_log_bytes", "Disk space of the spare log.", static member => member.SpareLogBytes);
    }

    private void AddWatches()
    {
        Gauge("etcd_debugging_mvcc_watcher_total", "Open watchers.", static member => member.Node.Watches.WatcherCount);
        Gauge("etcd_debugging_mvcc_slow_watcher_total", "Unsynced watchers.", static member => member.Node.Watches.UnsyncedWatcherCount);
        Gauge("etcd_debugging_mvcc_watch_stream_total", "Open watch streams.", static member => member.Node.Watches.ChannelCount);
        Counter("etcd_debugging_mvcc_events_total", "Events sent to watchers.", static member => member.Node.Watches.EventsSent);
        Gauge("etcd_debugging_mvcc_pending_events_total", "Events not sent yet.", static member => member.Node.Watches.PendingEvents);
    }

    private void AddLeases()
    {
        Counter("etcd_debugging_lease_granted_total", "Leases granted.", static member => Counters(member).Leases.Granted);
        Counter("etcd_debugging_lease_renewed_total", "Leases renewed as the leader.", static member => Counters(member).Leases.Renewed);
        Counter("etcd_debugging_lease_revoked_total", "Leases revoked or expired.", static member => Counters(member).Leases.Revoked);
        Counter(
            "etcd_debugging_server_lease_expired_total", "Leases that expired while this member was the leader.",
            static member => Counters(member).Leases.Expired);
    }

    private void AddStandby()
    {
        Gauge("raft_server_standby", "Whether the cluster is a standby.", static member => member.Store.Standby.IsStandby ? 1 : 0);
        Gauge(
            "raft_server_frozen", "Whether the cluster is frozen for the promotion of its standby.",
            static member => member.Store.Standby is { IsFrozen: true, Pause: null } ? 1 : 0);
        Gauge(
            "raft_server_standby_lag_seconds", "A standby has all writes of its source that are older than this. 0 in other clusters.",
            static member => member.Store.Standby.IsStandby ? member.DescribeStandby(TimeProvider.System).LagMs / 1000.0 : 0);
        Gauge(
            "raft_server_standby_stalled", "Whether the cluster is a standby that needs a user to follow its source again.",
            static member => member.Store.Standby.Stall is null ? 0 : 1);
        Gauge(
            "raft_server_standby_release_pending", "Whether the source of this standby may still be frozen by an abandoned promotion.",
            static member => member.Store.Standby.IsReleasePending ? 1 : 0);
    }

    private void AddVersions()
    {
        All.ObserveInfo("raft_build_info", "Version of this software.", "version", () => ProductVersion.Own);
        All.ObserveInfo(
            "etcd_server_version", "Version of the etcd API that this member serves.", "server_version",
            () => _options.EtcdVersion.Server);
        All.ObserveInfo(
            "etcd_cluster_version", "Version of the etcd API that the cluster serves.", "cluster_version",
            () => _host.Running is null ? null : _options.EtcdVersion.Minor);
        All.ObserveGauges(
            "etcd_server_feature_enabled", "Whether a feature gate is enabled. Gates that have no effect here are absent.",
            ["name", "stage"], () => [(["InitialCorruptCheck", "ALPHA"], _options.InitialCorruptCheck ? 1 : 0)]);
        All.ObserveInfo(
            "etcd_server_id", "Member ID.", "server_id",
            () => _host.Running?.Identity.MemberId.ToString("x", CultureInfo.InvariantCulture));
    }

    private void Gauge(string name, string help, Func<RunningMember, double> value) => All.ObserveGauge(name, help, () => Read(value));

    private void Counter(string name, string help, Func<RunningMember, double> value) => All.ObserveCounter(name, help, () => Read(value));

    /// <summary>Reads a metric value, or returns null if the member is not running.</summary>
    private double? Read(Func<RunningMember, double> value) => _host.Running is { } member ? value(member) : null;

    private static ConsensusStatus Status(RunningMember member) => member.Node.Status.Consensus;

    private static NodeCounters Counters(RunningMember member) => member.Node.Status.Counters;

    private static int Alarms(RunningMember member, AlarmType type)
    {
        using var view = member.Store.OpenView();
        return view.Alarms(type).Count;
    }

    private DriveInfo? Volume() =>
        Directory.Exists(_options.DataDirectory) ? new DriveInfo(Path.GetFullPath(_options.DataDirectory)) : null;
}
