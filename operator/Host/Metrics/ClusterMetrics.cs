// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Host.Metrics;

/// <summary>
/// The operator's RaftCluster metrics. The alerting rules in the charts rely on their names, so they are defined here, independently of
/// KubeOps.
/// </summary>
internal sealed class ClusterMetrics
{
    public const string MeterName = "Raft.Operator";

    private readonly ConcurrentDictionary<(string Namespace, string Name), Report> _reports = new();
    private readonly Counter<long> _reconciliations;
    private readonly Func<bool> _isLeader;

    /// <param name="factory">Creates the meter.</param>
    /// <param name="isLeader">
    /// Whether this replica is the leader. Standby replicas export no per-cluster metrics, because their values would be stale.
    /// </param>
    public ClusterMetrics(IMeterFactory factory, Func<bool> isLeader)
    {
        _isLeader = isLeader;
        var meter = factory.Create(MeterName);
        _reconciliations = meter.CreateCounter<long>("raft.operator.reconciliations", description: "Completed reconciliations, by result.");
        meter.CreateObservableGauge("raft.operator.leading", () => isLeader() ? 1 : 0, description: "Whether this replica reconciles.");
        meter.CreateObservableGauge(
            "raft.cluster.condition", () => Observe(report => report.Conditions),
            description: "1 for the current status of each condition of a RaftCluster.");
        meter.CreateObservableGauge(
            "raft.cluster.phase", () => Observe(report => report.Phase), description: "1 for the current phase of a RaftCluster.");
        meter.CreateObservableGauge(
            "raft.certificate.expiry.timestamp", () => Observe(report => report.Certificates), "s",
            "End of the validity of a certificate, in seconds since the Unix epoch.");
    }

    private sealed record Report(Measurement<long>[] Conditions, Measurement<long>[] Phase, Measurement<long>[] Certificates);

    /// <summary>Updates the metrics for a cluster.</summary>
    public void Update(RaftCluster cluster, RaftClusterStatus status, IEnumerable<SecretView> secrets)
    {
        var (@namespace, name) = KeyOf(cluster);
        _reports[(@namespace, name)] = new Report(
            [.. (status.Conditions ?? []).Select(condition => Measure(1, ("type", condition.Type), ("status", condition.Status)))],
            status.Phase is { } phase ? [Measure(1, ("phase", phase))] : [],
            [
                .. from secret in secrets
                where secret.Certificate is not null
                select Measure(secret.Certificate!.NotAfter.ToUnixTimeSeconds(), ("secret", secret.Name)),
            ]);

        Measurement<long> Measure(long value, params ReadOnlySpan<(string Name, string Value)> labels)
        {
            var tags = new KeyValuePair<string, object?>[labels.Length + 2];
            tags[0] = new("namespace", @namespace);
            tags[1] = new("cluster", name);
            for (var i = 0; i < labels.Length; i++)
                tags[i + 2] = new(labels[i].Name, labels[i].Value);
            return new(value, tags);
        }
    }

    /// <summary>Stops exporting metrics for a deleted cluster.</summary>
    public void Remove(RaftCluster cluster) => _reports.TryRemove(KeyOf(cluster), out _);

    /// <summary>Counts a reconciliation.</summary>
    /// <param name="result"><c>success</c>, <c>failure</c> or <c>conflict</c>.</param>
    public void Reconciled(string result) => _reconciliations.Add(1, new KeyValuePair<string, object?>("result", result));

    private IEnumerable<Measurement<long>> Observe(Func<Report, Measurement<long>[]> select)
    {
        if (_isLeader())
            return _reports.Values.SelectMany(select);
        // Clusters can be deleted while this replica is on standby. Drop their metrics so that they do not reappear if it is re-elected.
        _reports.Clear();
        return [];
    }

    private static (string Namespace, string Name) KeyOf(RaftCluster cluster) => (cluster.Namespace(), cluster.Name());
}
