// SPDX-License-Identifier: Apache-2.0

using System.Text.Json;
using System.Text.RegularExpressions;
using Google.Protobuf;
using Grpc.Core;
using Raft.Operator.Api;
using Raft.Operator.Host.Tests.Backups;
using Raft.Operator.Host.Tests.Kubernetes;
using Raft.Processes;
using Raft.Protocol.Etcd;

namespace Raft.Operator.Host.Tests.Monitoring;

/// <summary>
/// Tests the charts' alerting rules with a real Prometheus that scrapes a real cluster and the operator. The test has no Kubernetes nodes,
/// so the members run as local processes, with the labels that the PodMonitor adds.
/// </summary>
public sealed partial class PrometheusTests(ApiServer server) : IAsyncLifetime
{
    private static readonly ByteString Key = ByteString.CopyFromUtf8("key");

    private string _namespace = null!;
    private RunningOperator _operator = null!;
    private LocalCluster _cluster = null!;
    private Prometheus _prometheus = null!;
    private AlertRules _rules = null!;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _namespace = await server.NewNamespaceAsync();
        // A low snapshot count forces store flushes, so that the flush metrics have data.
        var starting = LocalCluster.StartAsync(ServerProgram.Raft.With("--quota-backend-bytes=4194304", "--snapshot-count=100"), size: 3);
        _operator = await RunningOperator.StartAsync(server, _namespace);
        await new Clusters(server, _namespace).CreateAsync(AlertRules.Cluster);
        await new BackupNamespace(server.Admin, _namespace).CreateAsync(new RaftBackupSchedule
        {
            Metadata = { Name = "never-succeeds" },
            Spec =
            {
                ClusterRef = { Name = AlertRules.Cluster },
                StoreRef = { Name = "missing" },
                Schedule = "@daily",
                Archiving = { Enabled = true },
            },
        });
        _cluster = await starting;
        _rules = await AlertRules.RenderAllAsync(_namespace);
        foreach (var alert in _rules.Alerts)
            alert.For = null; // AlertTests covers the durations
        _prometheus = Prometheus.Start(
            [
                .. _cluster.Members.Select((member, index) => new PrometheusTarget(member.MetricsUrl, new Dictionary<string, string>
                {
                    ["job"] = "raft-etcd", ["namespace"] = _namespace, ["cluster"] = AlertRules.Cluster,
                    ["pod"] = $"{AlertRules.Cluster}-{index}",
                })),
                new PrometheusTarget(
                    _operator.Url, new Dictionary<string, string> { ["job"] = "raft-operator", ["namespace"] = "raft-system" }),
            ],
            _rules.ToJson());
    }

    public async ValueTask DisposeAsync()
    {
        await _prometheus.DisposeAsync();
        await _cluster.DisposeAsync();
        await _operator.DisposeAsync();
    }

    [Fact]
    [Trait("Scenario", "B12")]
    public async Task Every_query_returns_data_and_the_alerts_fire_during_an_outage_and_when_the_quota_is_exceeded()
    {
        using (var enough = CancellationTokenSource.CreateLinkedTokenSource(Stop))
        {
            var load = SendRequestsAsync(enough.Token);
            var empty = await _prometheus.FindEmptyAsync([.. DashboardQueries(), .. AlertSelectors()], TimeSpan.FromSeconds(60));
            await enough.CancelAsync();
            await load;
            Assert.Empty(empty);
        }

        await UntilAsync("RaftBackupStale", isFiring: true);

        var leader = await _cluster.WaitForLeaderAsync();
        var follower = _cluster.Members.First(member => member != leader);
        await leader.Process!.KillAsync();
        await follower.Process!.KillAsync();
        await UntilAsync("RaftNoLeader", isFiring: true);
        _cluster.Restart(leader);
        _cluster.Restart(follower);
        await UntilAsync("RaftNoLeader", isFiring: false);

        await FillQuotaAsync();
        await UntilAsync("RaftNoSpace", isFiring: true);
        await FreeSpaceAsync();
        await UntilAsync("RaftNoSpace", isFiring: false);
    }

    private Task UntilAsync(string alert, bool isFiring) => Until.TrueAsync(
        $"{alert} {(isFiring ? "fires" : "is resolved")}",
        async () => await _prometheus.CountAsync(
            $"ALERTS{{alertname=\"{alert}\", alertstate=\"firing\", namespace=\"{_namespace}\"}}") > 0 == isFiring);

    /// <summary>Returns the queries of all panels, with the Grafana variables substituted.</summary>
    private IEnumerable<string> DashboardQueries()
    {
        using var dashboard = JsonDocument.Parse(File.ReadAllText(Repository.Find("charts/raft-cluster/files/dashboard.json")));
        var panels = dashboard.RootElement.GetProperty("panels").EnumerateArray().Where(panel => panel.TryGetProperty("targets", out _));
        return
        [
            .. from panel in panels
               from target in panel.GetProperty("targets").EnumerateArray()
               select target.GetProperty("expr").GetString()!
                   .Replace("$namespace", _namespace, StringComparison.Ordinal)
                   .Replace("$cluster", AlertRules.Cluster, StringComparison.Ordinal)
                   .Replace("$__rate_interval", "5s", StringComparison.Ordinal),
        ];
    }

    /// <summary>
    /// Returns the series selectors of all alerts. Matchers for failure states are removed, because a healthy cluster has no such series.
    /// </summary>
    private IEnumerable<string> AlertSelectors() =>
        from alert in _rules.Alerts
        from Match selector in Selector().Matches(alert.Expr)
        where alert.Name != "RaftPrefixQuotaNearlyReached" // the operator cannot reach these members; see QuotaMetricsTests
        where alert.Name != "RaftPeerPortExposed" // only the user's own Secrets can give that condition; see SecretSwitchTests
        where alert.Name is not ("RaftRepairBlocked" or "RaftSecondWriter" or "RaftStandbyCertificateExpiring") // absent until needed
        where alert.Name is not ("RaftEarlierBackups" or "RaftBackupNameShared" or "RaftDataRestored") // likewise
        select ProblemLabel().Replace(selector.Value, "");

    /// <summary>Sends writes, reads and invalid requests until canceled.</summary>
    private async Task SendRequestsAsync(CancellationToken enough)
    {
        var kv = new KV.KVClient(_cluster.GetChannel(_cluster.Members[0]));
        while (!enough.IsCancellationRequested)
        {
            await kv.PutAsync(new() { Key = Key }, cancellationToken: Stop);
            await kv.RangeAsync(new() { Key = Key }, cancellationToken: Stop);
            await Assert.ThrowsAsync<RpcException>(() => kv.PutAsync(new(), cancellationToken: Stop).ResponseAsync); // the key is empty
        }
    }

    private async Task FillQuotaAsync()
    {
        var kv = new KV.KVClient(_cluster.GetChannel(await _cluster.WaitForLeaderAsync()));
        var value = new byte[1024 * 1024];
        while (true)
        {
            Random.Shared.NextBytes(value);
            try
            {
                await kv.PutAsync(new() { Key = Key, Value = ByteString.CopyFrom(value) }, cancellationToken: Stop);
            }
            catch (RpcException error) when (error.StatusCode == StatusCode.ResourceExhausted)
            {
                return;
            }
        }
    }

    /// <summary>Frees space by following <c>docs/runbooks/RaftNoSpace.md</c>.</summary>
    private async Task FreeSpaceAsync()
    {
        var channel = _cluster.GetChannel(await _cluster.WaitForLeaderAsync());
        var (kv, maintenance) = (new KV.KVClient(channel), new Maintenance.MaintenanceClient(channel));
        var deleted = await kv.DeleteRangeAsync(new() { Key = Key }, cancellationToken: Stop);
        await kv.CompactAsync(new() { Revision = deleted.Header.Revision, Physical = true }, cancellationToken: Stop);
        foreach (var member in _cluster.Members)
            await new Maintenance.MaintenanceClient(_cluster.GetChannel(member)).DefragmentAsync(new(), cancellationToken: Stop);

        // Each member has raised its own alarm, so disarm all of them.
        var raised = await maintenance.AlarmAsync(new() { Action = AlarmRequest.Types.AlarmAction.Get }, cancellationToken: Stop);
        foreach (var alarm in raised.Alarms)
        {
            await maintenance.AlarmAsync(
                new() { Action = AlarmRequest.Types.AlarmAction.Deactivate, MemberID = alarm.MemberID, Alarm = alarm.Alarm }, cancellationToken: Stop);
        }
    }

    /// <summary>Matches a metric name followed by its label matchers.</summary>
    [GeneratedRegex(@"\w+\{[^}]*\}")]
    private static partial Regex Selector();

    [GeneratedRegex(""", (status="(True|False)"|result="failure")""")]
    private static partial Regex ProblemLabel();
}
