// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using Raft.Metrics;
using Raft.Operator.Api;
using Raft.Operator.Extensions.Caching;
using Raft.Operator.Planning.Certificates;
using Raft.Operator.Planning.Observation;
using Raft.Operator.Planning.Quotas;
using Raft.Operator.Planning.Reporting;

namespace Raft.Operator.Host.Metrics;

/// <summary>The RaftCluster metrics that the charts' alerting rules query.</summary>
internal sealed class ClusterMetrics
{
    private readonly ConcurrentDictionary<ObjectKey, Report> _reports = new();
    private readonly ConcurrentDictionary<ObjectKey, (string Name, ObservedQuota Quota)[]> _quotas = new();
    private readonly MetricFamily<Counter> _reconciliations;
    private readonly Func<bool> _isLeader;

    /// <param name="metrics">The set to which the metrics are added.</param>
    /// <param name="isLeader">Whether this replica holds the lease. Standby replicas do not report per-cluster metrics.</param>
    /// <param name="isStandingBy">Whether another installation manages the clusters.</param>
    public ClusterMetrics(MetricSet metrics, Func<bool> isLeader, Func<bool>? isStandingBy = null)
    {
        _isLeader = isLeader;
        _reconciliations = metrics.Counters("raft_operator_reconciliations_total", "Completed reconciliations.", "result");
        metrics.ObserveGauge("raft_operator_leading", "Whether this replica holds the lease.", () => isLeader() ? 1 : 0);
        metrics.ObserveGauge(
            "raft_operator_standing_by", "Whether another installation is active.", () => isStandingBy?.Invoke() == true ? 1 : 0);
        Observe(
            "raft_cluster_condition", "1 for the current status of each RaftCluster condition.", ["type", "status"],
            report => report.Conditions.Select(condition => (new[] { condition.Type, condition.Status }, 1.0)));
        Observe(
            "raft_cluster_phase", "1 for the current phase of a RaftCluster.", ["phase"],
            report => report.Phase is { } phase ? [([phase], 1)] : []);
        Observe(
            "raft_certificate_expiry_timestamp_seconds", "Expiry time of a certificate or of its CAs, whichever is first.", ["secret"],
            report => report.Certificates.Select(certificate => (new[] { certificate.Secret }, certificate.ExpiresAt)));
        ObserveBackups(
            "raft_backup_last_completed_timestamp_seconds", "Completion time of the newest usable backup, or 0 if there is none.",
            backups => UnixSeconds(backups.Status.LastCompletedAt));
        ObserveBackups(
            "raft_backup_last_verified_timestamp_seconds", "Time of the last successful test restore, or 0 if there is none.",
            backups => UnixSeconds(backups.Status.LastVerifiedAt));
        ObserveBackups(
            "raft_backup_recoverable_to_timestamp_seconds", "End of the archived log, or 0 if there is none.",
            backups => UnixSeconds(backups.Status.Recoverable?.To));
        ObserveBackups("raft_backup_interval_seconds", "Longest time between two scheduled backups.", backups => backups.IntervalSeconds);
        ObserveBackups("raft_backup_damaged", "Number of RaftBackups whose last verification found damage.", backups => backups.Damaged);
        ObserveBackups("raft_archive_lag_seconds", "Time since the archive last contained the whole log.", backups => backups.LagSeconds);
        ObserveQuotas("raft_quota_used", "Live bytes or keys under the prefix of a RaftQuota.", quota => (quota.Bytes, quota.Keys));
        ObserveQuotas("raft_quota_hard", "Limit of a RaftQuota for bytes or keys.", quota => (quota.Limits.Bytes, quota.Limits.Keys));

        void ObserveQuotas(string name, string help, Func<ObservedQuota, (long? Bytes, long? Keys)> read) =>
            metrics.ObserveGauges(name, help, ["namespace", "cluster", "quota", "resource"], () =>
                from cluster in _quotas
                where isLeader()
                from one in cluster.Value
                from series in new[] { (QuotaLimits.BytesName, read(one.Quota).Bytes), (QuotaLimits.KeysName, read(one.Quota).Keys) }
                where series.Item2 is not null
                select ((string[])[cluster.Key.Namespace, cluster.Key.Name, one.Name, series.Item1], (double)series.Item2!));

        static double UnixSeconds(DateTime? time) => (time - DateTime.UnixEpoch)?.TotalSeconds ?? 0;

        void ObserveBackups(string name, string help, Func<BackupSummary, double?> read) =>
            Observe(name, help, [], report => report.Backups is { } backups && read(backups) is { } value ? [([], value)] : []);

        void Observe(string name, string help, string[] labels, Func<Report, IEnumerable<(string[] Labels, double Value)>> read) =>
            metrics.ObserveGauges(name, help, ["namespace", "cluster", .. labels], () =>
                from report in GetReports()
                from series in read(report.Value)
                select ((string[])[report.Key.Namespace, report.Key.Name, .. series.Labels], series.Value));
    }

    private sealed record Report(
        (string Type, string Status)[] Conditions, string? Phase, (string Secret, double ExpiresAt)[] Certificates, BackupSummary? Backups);

    public void Update(RaftCluster cluster, RaftClusterStatus status, IEnumerable<SecretView> secrets, ClusterBackups backups) =>
        _reports[ObjectKey.Of(cluster)] = new Report(
            [.. (status.Conditions ?? []).Select(condition => (condition.Type, condition.Status))],
            status.Phase,
            [
                .. from secret in secrets
                where secret.ExpiresAt is not null && status.Phase != Phases.Hibernated
                    && CertificateNames.Of(cluster).All.Contains(secret.Name)
                select (secret.Name, (double)secret.ExpiresAt!.Value.ToUnixTimeSeconds()),
            ],
            status.Phase == Phases.Hibernated ? null : BackupSummary.Create(backups, status.ClusterId));

    /// <param name="quotas">The names of the RaftQuotas, each with its quota if the cluster has it.</param>
    public void UpdateQuotas(ObjectKey cluster, IEnumerable<(string Name, ObservedQuota? Quota)> quotas)
    {
        if (quotas.Where(one => one.Quota is not null).Select(one => (one.Name, one.Quota!)).ToArray() is [_, ..] applied)
            _quotas[cluster] = applied;
        else
            _quotas.TryRemove(cluster, out _);
    }

    /// <summary>Stops reporting a deleted cluster. Returns false if it was not being reported.</summary>
    public bool Remove(RaftCluster cluster) => _reports.TryRemove(ObjectKey.Of(cluster), out _);

    /// <summary>Counts a reconciliation.</summary>
    /// <param name="result"><c>success</c>, <c>failure</c> or <c>conflict</c>.</param>
    public void Reconciled(string result) => _reconciliations.With(result).Add(1);

    private ConcurrentDictionary<ObjectKey, Report> GetReports()
    {
        // A standby replica discards its per-cluster metrics, because they would be stale by the time it regains the lease.
        if (!_isLeader())
            _reports.Clear();
        return _reports;
    }
}
