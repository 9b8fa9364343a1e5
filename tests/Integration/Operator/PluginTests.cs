// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Raft.Client.Commands;
using Raft.Operator.Host.Tests.Kubernetes;
using Raft.Processes;

namespace Raft.Operator.Host.Tests;

public sealed class PluginTests(ApiServer server) : IAsyncLifetime
{
    /// <summary>Matches a manifest that names the cluster, but no history.</summary>
    private const string LeftToAgent = "(?s)^(?!.*clusterId).*clusterNamespace: ";

    private string _namespace = "";

    public async ValueTask InitializeAsync() =>
        await new Clusters(server, _namespace = await server.NewNamespaceAsync()).CreateAsync("sample");

    public async ValueTask DisposeAsync() => await new Clusters(server, _namespace).DeleteAsync("sample");

    [Theory]
    [InlineData("status sampel", "RaftCluster 'sampel' does not exist")]
    [InlineData("stauts", "'stauts'")]
    [InlineData("status --context wrong", "no usable context")]
    [InlineData("restore --to 10:30", "is ambiguous")]
    [InlineData("restore --bump-revision -1", "--bump-revision must be between 0 and")]
    [InlineData("plan --set spec.replica=5", "unknown field \"spec.replica\"")]
    [InlineData("put sample key --dry-run", "unknown flag --dry-run")]
    [InlineData("put sample key", "VALUE is missing")]
    [InlineData("rollback --prefix a --revision 1 --name My_Undo", "'My_Undo' is not a valid --name")]
    [InlineData("audit", "set spec.audit.level")]
    [InlineData("audit --revision 9-2", "not a valid --revision")]
    [InlineData("raise-revision sample", "'--above' is required")]
    [InlineData("raise-revision sample --above 1,000", "without separators")]
    [InlineData("raise-revision sample --above other", "RaftCluster 'other' does not exist")]
    [InlineData("raise-revision --above sample", "names the cluster itself")]
    [InlineData("recover --yes", "no loss of quorum")]
    public Task A_mistake_gives_one_message(string command, string expected) => AssertFailsAsync(server.Kubeconfig, command, expected);

    [Theory]
    [InlineData("", "", "no document with `kind: RaftCluster`")]
    [InlineData("{kind: raftcluster, metadata: {name: sample}}", "", "no document with `kind: RaftCluster`")]
    [InlineData("{kind: RaftCluster, spec: {replicas: 5}}", "", "set metadata.name")]
    [InlineData("{kind: RaftCluster, metadata: {name: sample, namespace: other}}", "", "add -n other")]
    [InlineData("{kind: RaftCluster, metadata: {name: a}}", "sample", "no RaftCluster 'sample'; name one of these: a")]
    [InlineData("{kind: RaftCluster, metadata: {name: a}}\n---\n{kind: RaftCluster, metadata: {name: b}}", "", "occurs once: a, b")]
    public async Task A_manifest_that_selects_no_single_cluster_gives_one_message(string manifest, string name, string expected)
    {
        var path = $"{server.Kubeconfig}.{_namespace}.yaml";
        await File.WriteAllTextAsync(path, manifest);

        await AssertFailsAsync(server.Kubeconfig, $"plan {name} -f \"{path}\"", expected);
    }

    [Fact]
    public async Task A_manifest_for_several_namespaces_selects_the_cluster_of_the_current_one()
    {
        var path = $"{server.Kubeconfig}.{_namespace}.yaml";
        await File.WriteAllTextAsync(path, $$"""
            {kind: RaftCluster, metadata: {name: sample, namespace: other}, spec: {there: 1} }
            ---
            {kind: RaftCluster, metadata: {name: sample, namespace: {{_namespace}} }, spec: {here: 1} }
            """);

        await AssertFailsAsync(server.Kubeconfig, $"plan sample -f \"{path}\"", "unknown field \"spec.here\"");
    }

    [Theory]
    [InlineData("--force --yes", "Stalled", "Stalled", "correct or remove spec.bootstrap.follow")]
    [InlineData("--yes", "Stalled", "Stalled", "the state of both sides")]
    [InlineData("--yes", "Drained", "Unwatched", "the state of both sides")]
    [InlineData("--yes", "Confirmed", "PromotionBlocked", "the state of both sides")]
    [InlineData("--source-stopped", "Following", "Following", "run `kubectl raft promote sample`: the state of both sides")]
    public async Task A_promotion_that_needs_a_user_gives_one_message(string flags, string phase, string reason, string expected)
    {
        const string Common = "\"message\": \"the state of both sides\", \"lastTransitionTime\": \"2026-01-01T00:00:00Z\"";
        var follows = reason == "Following";
        await PatchStatusAsync("raftcluster/sample", $$"""
            {"clusterId": "c1", "standby": {"phase": "{{phase}}", "sourceResponds": true, "sourceIsEtcd": true, "sourceMayBeFrozen": true},
             "conditions": [{"type": "Following", "status": "{{follows}}", "reason": "{{reason}}", {{Common}} },
                            {"type": "Stalled", "status": "{{!follows}}", "reason": "{{reason}}", {{Common}} }]}
            """);

        await AssertFailsAsync(server.Kubeconfig, $"promote sample {flags}", expected);
    }

    [Theory]
    [InlineData("sample-0", """[{"kind": "RepairMember", "member": "sample-0"}]""", false)]
    [InlineData("sample-0", """[{"kind": "ReplaceMember", "member": "sample-1"}]""", false)]
    [InlineData("sample-0", """[{"kind": "ReplaceMember", "member": "sample-0"}]""", true)]
    [InlineData("sample-0", "null", true)]
    [InlineData("sample-1", """[{"kind": "RepairMember", "member": "sample-0"}]""", true)]
    public async Task A_replacement_is_refused_only_for_an_unhealthy_member_that_the_list_omits(string pod, string actions, bool isAccepted)
    {
        await server.KubectlAsync(["create", "serviceaccount", "pods", "-n", _namespace]);
        await server.KubectlAsync(
        [
            "run", pod, "-n", _namespace, "--image=none", "--labels=raft.io/cluster=sample",
            """--overrides={"spec": {"serviceAccountName": "pods"} }""",
        ]);
        await PatchStatusAsync("raftcluster/sample", $$"""
            {"actions": {{actions}}, "members": [{"name": "sample-0", "id": "1", "health": "Unhealthy"},
             {"name": "sample-1", "id": "2", "health": "Healthy"}, {"name": "sample-2", "id": "3", "health": "Healthy"}]}
            """);

        var (code, _, errors) = await RunAsync(server.Kubeconfig, $"replace {pod} --yes --dry-run");

        Assert.Equal((isAccepted, isAccepted), (code == 0, !errors.Contains("cannot be replaced now", StringComparison.Ordinal)));
        Assert.Equal(pod == "sample-1", errors.Contains("waits until sample-0 is healthy", StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_status_prints_each_action_with_its_risk_and_its_command()
    {
        await PatchStatusAsync(
            "raftcluster/sample",
            """{"actions": [{"kind": "ApproveRecovery", "member": "sample-2", "canLoseWrites": true, "command": "kubectl it"}]}""");

        var (_, output, _) = await RunAsync(server.Kubeconfig, "status sample");

        Assert.Matches(@"ApproveRecovery sample-2 \(can lose writes.*\): kubectl it", output);
    }

    [Theory]
    [InlineData("""{"mirroring": true}""", "target of a mirror")]
    [InlineData("""{"standby": {"phase": "Following"}}""", "is a standby")]
    public async Task A_raise_refuses_a_cluster_that_copies_another(string status, string expected)
    {
        await PatchStatusAsync("raftcluster/sample", status);

        await AssertFailsAsync(server.Kubeconfig, "raise-revision sample --above 5", expected);
    }

    [Fact]
    public async Task A_restore_in_place_that_times_out_withdraws_its_request_and_each_run_makes_a_new_one()
    {
        const string Command = "restore sample --in-place --revision 5";
        await PatchStatusAsync("raftcluster/sample", """{"bootstrapped": true, "clusterId": "c1"}""");
        await AddStoreAsync("sample");

        var (code, _, errors) = await RunAsync(server.Kubeconfig, $"{Command} --timeout 1s");

        Assert.Equal(1, code);
        Assert.Contains("the request has been withdrawn", errors, StringComparison.Ordinal);
        var annotations = await server.KubectlAsync(["get", "raftcluster/sample", "-n", _namespace, "-o=jsonpath={.metadata.annotations}"]);
        Assert.DoesNotContain("restore-in-place", annotations, StringComparison.Ordinal);
        var dryRun = $"{Command} --dry-run";
        Assert.NotEqual((await RunAsync(server.Kubeconfig, dryRun)).Output, (await RunAsync(server.Kubeconfig, dryRun)).Output);
    }

    [Fact]
    public async Task A_missing_permission_gives_one_message()
    {
        await server.KubectlAsync(["create", "serviceaccount", "nobody", "-n", _namespace]);
        var token = (await server.KubectlAsync(["create", "token", "nobody", "-n", _namespace])).Trim();

        await AssertFailsAsync(server.Port, token, "cannot get resource \"raftclusters\"");
    }

    [Fact]
    public Task An_unreachable_API_server_gives_one_message() => AssertFailsAsync(FreePort.Take(), "none", "cannot reach the API server");

    [Fact]
    public async Task A_dry_run_prints_the_change_without_making_it()
    {
        var (code, output, _) = await RunAsync(server.Kubeconfig, "restart --dry-run -o yaml");

        Assert.Equal(0, code);
        Assert.Matches("(?s)kind: RaftCluster.*name: sample.*restartAt: ", output);
        Assert.Null((await new Clusters(server, _namespace).GetAsync("sample")).Spec.RestartAt);
    }

    [Theory]
    [InlineData("sample", "01:30", "clusterId: a1")]
    [InlineData("sample", "02:30", LeftToAgent)]
    [InlineData("sample", "03:30", "clusterId: b2")]
    [InlineData("lost", "00:30", "outside the archive")]
    [InlineData("lost", "01:30", LeftToAgent)]
    [InlineData("lost", "02:30", LeftToAgent)]
    [InlineData("lost", "03:30", LeftToAgent)]
    public async Task A_restore_finds_the_state_from_before_a_recovery_or_of_a_deleted_cluster(string cluster, string time, string expected)
    {
        await AddStoreAsync(cluster);
        await PatchStatusAsync("raftcluster/sample", """{"clusterId": "b2", "formerClusterIds": ["a1"]}""");

        var (_, output, errors) = await RunAsync(server.Kubeconfig, $"restore {cluster} --to 2026-01-01T{time}:00Z --dry-run");

        Assert.Matches(expected, output + errors);
    }

    [Theory]
    [InlineData("", null)]
    [InlineData("--bump-revision 2000000000", "bumpRevision: 2000000000")]
    [InlineData("--bump-revision 0", "bumpRevision: 0")]
    public async Task A_restore_raises_the_revision_by_the_given_amount(string flags, string? expected)
    {
        await AddStoreAsync("lost");

        var (_, output, _) = await RunAsync(server.Kubeconfig, $"restore lost --dry-run {flags}");

        Assert.Contains("kind: RaftCluster", output);
        Assert.Equal(expected, output.Split('\n').SingleOrDefault(line => line.Contains("bumpRevision"))?.Trim());
    }

    [Fact]
    public async Task A_restore_explains_an_unknown_ID_and_a_time_that_no_log_reaches()
    {
        async Task<string> RestoreAsync(string flags) => (await RunAsync(server.Kubeconfig, $"restore lost --dry-run {flags}")).Errors;
        await AddStoreAsync("lost");

        Assert.Contains("no store has backups of cluster c3", await RestoreAsync("--cluster-id c3"));
        Assert.Contains("the restore may fail", await RestoreAsync("--to 2026-01-01T04:30:00Z"));

        await server.KubectlAsync(
        [
            "patch", "raftbackupstore/kept", "-n", _namespace, "--subresource=status", "--type=json",
            "--patch", """[{"op": "remove", "path": "/status/clusters/0/recoverable"}]""",
        ]);
        Assert.Contains("omit --to", await RestoreAsync("--to 2026-01-01T04:30:00Z"));
    }

    [Theory]
    [InlineData(5, "select one with --cluster-id: b2")]
    [InlineData(5_000, LeftToAgent)]
    public async Task A_restore_takes_the_newest_lost_cluster_only_if_that_continues_the_earlier_one(long revision, string expected)
    {
        await AddStoreAsync("lost", newestRevision: revision);

        var (_, output, errors) = await RunAsync(server.Kubeconfig, "restore lost --dry-run");

        Assert.Matches(expected, output + errors);
    }

    [Fact]
    public async Task The_list_of_backups_needs_only_the_store()
    {
        await AddStoreAsync("lost");

        var (code, output, errors) = await RunAsync(server.Kubeconfig, "backups lost");

        Assert.Equal((0, ""), (code, errors));
        Assert.Matches("kept .* lost +a1 +1 .*01:00:00Z to", output);
    }

    [Fact]
    public async Task A_report_that_the_pods_contradict_is_shown_as_stale()
    {
        await PatchStatusAsync("raftcluster/sample", """
            {"phase": "Running", "leader": "sample-0", "readyReplicas": 1,
             "members": [{"name": "sample-0", "id": "1", "role": "Leader", "health": "Healthy"}]}
            """);

        var (_, output, _) = await RunAsync(server.Kubeconfig, "status");

        Assert.Matches("(?s)Phase: +unknown.*no quorum.*sample-0 +Unknown +Unknown.*StatusStale", output);
    }

    [Theory]
    [InlineData("5m ago", "11:55")]
    [InlineData(" 1 hour 30 minutes ago", "10:30")]
    [InlineData("2026-12-17 11:00 UTC", "11:00")]
    [InlineData("2026-12-17T11:00:00+02:00", "09:00")]
    [InlineData("2026-12-17T11:00:00", null)]
    [InlineData("2026-12-17T13:00:00Z", null)]
    [InlineData("1M ago", null)]
    public void Accepts_only_unambiguous_past_times(string text, string? expected)
    {
        var now = new DateTime(2026, 12, 17, 12, 0, 0, DateTimeKind.Utc);
        if (expected is null)
            Assert.Throws<FormatException>(() => TimeArguments.ParseTime(text, now));
        else
            Assert.Equal(expected, TimeArguments.ParseTime(text, now).ToString("HH:mm", CultureInfo.InvariantCulture));
    }

    private async Task AssertFailsAsync(int port, string token, string expected)
    {
        var path = $"{server.Kubeconfig}.{_namespace}";
        await File.WriteAllTextAsync(path, $$"""
            current-context: test
            contexts: [{name: test, context: {cluster: test, user: test} }]
            clusters: [{name: test, cluster: {server: "https://127.0.0.1:{{port}}", insecure-skip-tls-verify: true} }]
            users: [{name: test, user: {token: {{token}} } }]
            """);
        await AssertFailsAsync(path, "status sample", expected);
    }

    private async Task AssertFailsAsync(string kubeconfig, string command, string expected)
    {
        var (code, output, errors) = await RunAsync(kubeconfig, command);

        Assert.Equal((1, ""), (code, output));
        Assert.Contains(expected, Assert.Single(errors.TrimEnd().Split('\n')));
    }

    private Task<(int Code, string Output, string Errors)> RunAsync(string kubeconfig, string command) =>
        PluginProcess.RunAsync(kubeconfig, $"{command} -n {_namespace}");

    private Task<string> PatchStatusAsync(string resource, string status) => server.KubectlAsync(
        ["patch", resource, "-n", _namespace, "--subresource=status", "--type=merge", "--patch", $$"""{"status": {{status}} }"""]);

    /// <summary>Adds a store with the archives of two cluster IDs: a1 from 01:00 to 02:00, and b2 from 03:00 to 04:00.</summary>
    private async Task AddStoreAsync(string cluster, long newestRevision = 200)
    {
        await server.KubectlAsync(
            ["apply", "-n", _namespace, "-f", "-"],
            "apiVersion: raft.io/v1alpha1\nkind: RaftBackupStore\nmetadata: {name: kept}\nspec: {volume: {claimName: kept}}");
        await PatchStatusAsync(
            "raftbackupstore/kept", $$"""{"probedAt": {{At(5)}}, "clusters": [{{Stored("b2", 3)}}, {{Stored("a1", 1)}}]}""");

        static string At(int hour) => $"\"2026-01-01T0{hour}:00:00Z\"";

        string Stored(string id, int hour) => $$"""
            {"namespace": "{{_namespace}}", "name": "{{cluster}}", "clusterId": "{{id}}", "backups": 1, "firstBackupAt": {{At(hour)}},
             "revision": {{(id == "b2" ? newestRevision : 100)}},
             "lastBackupAt": {{At(hour)}}, "recoverable": {"from": {{At(hour)}}, "to": {{At(hour + 1)}} } }
            """;
    }
}
