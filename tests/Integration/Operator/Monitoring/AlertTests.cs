// SPDX-License-Identifier: Apache-2.0

using System.Text.Json;
using System.Text.RegularExpressions;
using Raft.Operator.Host.Tests.Kubernetes;

namespace Raft.Operator.Host.Tests.Monitoring;

/// <summary>
/// Uses <c>promtool</c> to verify that each alert in the charts fires on unhealthy series and stays quiet on healthy series.
/// </summary>
public sealed partial class AlertTests
{
    private const string OfMember = "namespace=\"x\",cluster=\"db\",pod=\"db-0\"";
    private const string OfOtherMember = "namespace=\"x\",cluster=\"db\",pod=\"db-1\"";
    private const string OfCluster = "namespace=\"x\",cluster=\"db\"";
    private const string OfOperator = "namespace=\"raft-system\"";
    private const string LastBackup = $"raft_backup_last_completed_timestamp_seconds{{{OfCluster}}}";
    private const string BackupInterval = $"raft_backup_interval_seconds{{{OfCluster}}}";
    private const string Bucket = "etcd_disk_wal_fsync_duration_seconds_bucket";

    /// <summary>
    /// A test case for one alert. Each series has one sample per minute, such as <c>up{pod="db-0"} 1x200</c> or, for a growing counter,
    /// <c>0+60x200</c>.
    /// </summary>
    /// <param name="Name">Name of the alert.</param>
    /// <param name="Firing">Series on which the alert fires.</param>
    /// <param name="Quiet">Similar series on which the alert must not fire.</param>
    /// <param name="Value">The expression value as it is formatted in the annotations.</param>
    /// <param name="Label">An expected alert label in addition to namespace and cluster.</param>
    private sealed record Case(string Name, string[] Firing, string[] Quiet, string Value = "", (string Name, string Value)? Label = null);

    private static readonly Case[] Cases =
    [
        new("RaftNoLeader",
            [$"etcd_server_has_leader{{{OfMember}}} 0x200"],
            [$"etcd_server_has_leader{{{OfMember}}} 0x200", $"etcd_server_has_leader{{{OfOtherMember}}} 1x200"]),
        new("RaftQuorumLost",
            [$"raft_cluster_condition{{{OfCluster},type=\"QuorumLost\",status=\"True\"}} 1x200"],
            [$"raft_cluster_condition{{{OfCluster},type=\"QuorumLost\",status=\"False\"}} 1x200"]),
        new("RaftUnavailable",
            [Condition("Available", false), Condition("Degraded", true), Condition("QuorumLost", false)],
            [Condition("Available", false), Condition("Degraded", true), Condition("QuorumLost", true)]),
        new("RaftQuorumAtRisk", [Condition("QuorumAtRisk", true)], [Condition("QuorumAtRisk", false)]),
        new("RaftPeerPortExposed", [Condition("PeerPortExposed", true)], [Condition("PeerPortExposed", false)]),
        new("RaftRepairBlocked", [Condition("RepairBlocked", true)], [Condition("RepairBlocked", false)]),
        new("RaftEarlierBackups", [Condition("EarlierBackups", true)], [Condition("EarlierBackups", false)]),
        new("RaftBackupNameShared", [Condition("BackupNameShared", true)], [Condition("BackupNameShared", false)]),
        new("RaftDataRestored", [Condition("DataRestored", true)], [Condition("DataRestored", false)]),
        new("RaftSecondWriter", [Condition("SecondWriter", true)], [Condition("SecondWriter", false)]),
        new("RaftStandbyCertificateExpiring", [Condition("CertificateExpiring", true)], [Condition("CertificateExpiring", false)]),
        new("RaftVolumeDeleting", [Condition("VolumeDeleting", true)], [Condition("VolumeDeleting", false)]),
        new("RaftMemberDown", [$"up{{{OfMember}}} 0x200"], [$"up{{{OfMember}}} 1x200"], Label: ("pod", "db-0")),
        new("RaftDegraded",
            [$"raft_cluster_condition{{{OfCluster},type=\"Degraded\",status=\"True\"}} 1x200"],
            [$"raft_cluster_condition{{{OfCluster},type=\"Degraded\",status=\"False\"}} 1x200"]),
        new("RaftDataCorrupt", [$"raft_server_corrupt_alarms{{{OfMember}}} 1x200"], [$"raft_server_corrupt_alarms{{{OfMember}}} 0x200"]),
        new("RaftNoSpace", [$"raft_server_nospace_alarms{{{OfMember}}} 1x200"], [$"raft_server_nospace_alarms{{{OfMember}}} 0x200"]),
        new("RaftVolumesFull", [$"raft_server_room_bytes{{{OfMember}}} -5x200"], [$"raft_server_room_bytes{{{OfMember}}} 5x200"]),
        new("RaftQuotaNearlyReached",
            [$"etcd_mvcc_db_total_size_in_bytes{{{OfMember}}} 90x200", $"etcd_server_quota_backend_bytes{{{OfMember}}} 100x200"],
            [$"etcd_mvcc_db_total_size_in_bytes{{{OfMember}}} 70x200", $"etcd_server_quota_backend_bytes{{{OfMember}}} 100x200"],
            "90%"),
        new("RaftVolumeNearlyFull",
            [$"raft_server_volume_free_bytes{{{OfMember}}} 10x200", $"raft_server_volume_bytes{{{OfMember}}} 100x200"],
            [$"raft_server_volume_free_bytes{{{OfMember}}} 20x200", $"raft_server_volume_bytes{{{OfMember}}} 100x200"],
            "10%", ("pod", "db-0")),
        new("RaftSlowFsync",
            [$"{Bucket}{{{OfMember},le=\"1\"}} 0x200", $"{Bucket}{{{OfMember},le=\"2\"}} 0+60x200", $"{Bucket}{{{OfMember},le=\"+Inf\"}} 0+60x200"],
            [$"{Bucket}{{{OfMember},le=\"0.25\"}} 0+60x200", $"{Bucket}{{{OfMember},le=\"+Inf\"}} 0+60x200"],
            "1.99s", ("pod", "db-0")),
        new("RaftProposalsFailing",
            [$"etcd_server_proposals_failed_total{{{OfMember}}} 0+600x200"],
            [$"etcd_server_proposals_failed_total{{{OfMember}}} 0+60x200"], "10"),
        new("RaftLimitRefusing",
            [$"raft_server_limit_refusals_total{{{OfMember},limit=\"open_calls\"}} 0+1x200"],
            [$"raft_server_limit_refusals_total{{{OfMember},limit=\"open_calls\"}} 0x142 100+100x3 400x50"], // a short burst
            Label: ("limit", "open_calls")),
        new("RaftLeaderUnstable",
            [$"etcd_server_leader_changes_seen_total{{{OfMember}}} 0+1x200"],
            [$"etcd_server_leader_changes_seen_total{{{OfMember}}} 0+0.1x200"], "15"),
        new("RaftCertificateExpiring",
            [$"raft_certificate_expiry_timestamp_seconds{{{OfCluster},secret=\"db-server-tls\"}} 268200x200"], // three days after the evaluation
            [$"raft_certificate_expiry_timestamp_seconds{{{OfCluster},secret=\"db-server-tls\"}} 2592000x200"],
            "3d 0h 0m 0s", ("secret", "db-server-tls")),
        new("RaftBackupStale",
            [$"{LastBackup} 60x200", $"{BackupInterval} 1800x200"], [$"{LastBackup} 60x200", $"{BackupInterval} 3600x200"]),
        new("RaftBackupDamaged", [$"raft_backup_damaged{{{OfCluster}}} 1x200"], [$"raft_backup_damaged{{{OfCluster}}} 0x200"]),
        new("RaftPrefixQuotaNearlyReached",
            [$"raft_quota_used{{{OfCluster},quota=\"a\",resource=\"keys\"}} 81x200",
                $"raft_quota_hard{{{OfCluster},quota=\"a\",resource=\"keys\"}} 100x200"],
            [$"raft_quota_used{{{OfCluster},quota=\"a\",resource=\"keys\"}} 79x200",
                $"raft_quota_hard{{{OfCluster},quota=\"a\",resource=\"keys\"}} 100x200"],
            "", ("quota", "a")),
        new("RaftArchiveLagging",
            [$"raft_archive_lag_seconds{{{OfCluster}}} 600x200"], [$"raft_archive_lag_seconds{{{OfCluster}}} 10x200"], "10m 0s"),
        new("RaftStandbyLagging",
            [$"raft_server_standby_lag_seconds{{{OfMember}}} 61x200"], [$"raft_server_standby_lag_seconds{{{OfMember}}} 59x200"]),
        new("RaftStandbyStalled",
            [$"raft_server_standby_stalled{{{OfMember}}} 1x200"],
            [$"raft_server_standby_stalled{{{OfMember}}} 0x146 1x3 0x50"]), // for the three minutes before the evaluation
        new("RaftSourceNotReleased",
            [$"raft_server_standby_release_pending{{{OfMember}}} 1x200"],
            [$"raft_server_standby_release_pending{{{OfMember}}} 0x148 1x1 0x50"]),
        new("RaftOperatorDown",
            [$"raft_operator_leading{{{OfOperator},pod=\"a\"}} 0x200"],
            [$"raft_operator_leading{{{OfOperator},pod=\"a\"}} 0x200", $"raft_operator_leading{{{OfOperator},pod=\"b\"}} 1x200"]),
        new("RaftReconcileFailing",
            [$"raft_operator_reconciliations_total{{{OfOperator},result=\"failure\"}} 0+75x200", $"raft_operator_reconciliations_total{{{OfOperator},result=\"success\"}} 0+25x200"],
            [$"raft_operator_reconciliations_total{{{OfOperator},result=\"failure\"}} 0+25x200", $"raft_operator_reconciliations_total{{{OfOperator},result=\"success\"}} 0+75x200"],
            "75%"),
    ];

    public static TheoryData<string> Names => [.. Cases.Select(each => each.Name)];

    [Theory]
    [Trait("Duration", "slow")]
    [MemberData(nameof(Names))]
    public async Task Each_alert_fires_only_on_unhealthy_series(string name)
    {
        var rules = await AlertRules.RenderAllAsync();
        var alert = rules.Alerts.Single(each => each.Name == name);
        var each = Cases.Single(each => each.Name == name);

        var labels = new Dictionary<string, string>(alert.Labels);
        labels.TryAdd("namespace", alert.Expr.Contains("raft-system", StringComparison.Ordinal) ? "raft-system" : AlertRules.Namespace);
        if (labels["namespace"] == AlertRules.Namespace)
            labels["cluster"] = AlertRules.Cluster;
        if (each.Label is var (label, value))
            labels[label] = value;
        var annotations = alert.Annotations.ToDictionary(
            pair => pair.Key,
            pair =>
                Placeholder().Replace(pair.Value, match => match.Groups["label"] is { Success: true } of ? labels[of.Value] : each.Value));

        await VerifyAsync(
            rules, Test(name, each.Firing, [new { exp_labels = labels, exp_annotations = annotations }]), Test(name, each.Quiet, []));
    }

    [Fact]
    [Trait("Scenario", "B12")]
    public async Task The_stale_backup_alert_fires_for_a_cluster_with_a_schedule_but_no_backup()
    {
        var rules = await AlertRules.RenderAllAsync();
        var alert = rules.Alerts.Single(each => each.Name == "RaftBackupStale");
        var labels = new { severity = "critical", @namespace = AlertRules.Namespace, cluster = AlertRules.Cluster };
        var firing = new { exp_labels = labels, exp_annotations = alert.Annotations };

        await VerifyAsync(
            rules, Test(alert.Name, [$"{LastBackup} 0x200", $"{BackupInterval} 86400x200"], [firing]),
            Test(alert.Name, [$"{LastBackup} 0x200"], []));
    }

    [Fact]
    public async Task Every_alert_has_a_severity_a_test_and_a_runbook()
    {
        var alerts = (await AlertRules.RenderAllAsync()).Alerts.ToList();
        Assert.Equal(
            alerts.Select(alert => alert.Name).Order(StringComparer.Ordinal),
            Cases.Select(each => each.Name).Order(StringComparer.Ordinal));
        Assert.Equal(
            alerts.Select(alert => $"{alert.Name}.md").Append("README.md").Order(StringComparer.Ordinal),
            Directory.GetFiles(Repository.Find("docs/runbooks")).Select(path => Path.GetFileName(path)).Order(StringComparer.Ordinal));
        Assert.All(alerts, alert =>
        {
            Assert.Contains(alert.Labels["severity"], (string[])["warning", "critical"]);
            Assert.Equal(["description", "runbook_url", "summary"], alert.Annotations.Keys.Order(StringComparer.Ordinal));
            Assert.Equal($"docs/runbooks/{alert.Name}.md", alert.Annotations["runbook_url"]);
            var headings = File.ReadLines(Repository.Find(alert.Annotations["runbook_url"]))
                .Where((line, index) => index == 0 || line.StartsWith("##", StringComparison.Ordinal));
            Assert.Equal([$"# {alert.Name}", "## Meaning", "## Diagnosis", "## Mitigation", "## Prevention"], headings);
        });
    }

    private static object Test(string alert, string[] series, object[] expected) => new
    {
        interval = "1m",
        input_series = series.Select(each => each.Split("} ")).Select(parts => new { series = parts[0] + "}", values = parts[1] }),
        alert_rule_test = new[] { new { eval_time = "150m", alertname = alert, exp_alerts = expected } },
    };

    private static async Task VerifyAsync(AlertRules rules, params object[] tests)
    {
        var folder = Directory.CreateTempSubdirectory("raft-alerts-");
        try
        {
            var (ruleFile, testFile) = (Path.Combine(folder.FullName, "rules.json"), Path.Combine(folder.FullName, "tests.json"));
            await File.WriteAllTextAsync(ruleFile, rules.ToJson());
            await File.WriteAllTextAsync(
                testFile, JsonSerializer.Serialize(new { rule_files = new[] { ruleFile }, evaluation_interval = "1m", tests }));
            await Tool.RunAsync("promtool", ["check", "rules", ruleFile]);
            await Tool.RunAsync("promtool", ["test", "rules", testFile]);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    /// <summary>
    /// Matches a label or value placeholder in an annotation, such as <c>{{ $labels.pod }}</c> or <c>{{ $value | humanizePercentage }}</c>.
    /// </summary>
    [GeneratedRegex(@"\{\{ \$(labels\.(?<label>\w+)|value[^}]*) \}\}")]
    private static partial Regex Placeholder();

    private static string Condition(string type, bool status) =>
        $"raft_cluster_condition{{{OfCluster},type=\"{type}\",status=\"{status}\"}} 1x200";
}
