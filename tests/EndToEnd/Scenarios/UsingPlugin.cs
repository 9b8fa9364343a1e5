// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using System.IO.Compression;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using k8s;
using Raft.EndToEnd.Tests.Environment;

namespace Raft.EndToEnd.Tests.Scenarios;

/// <summary>Uses <c>kubectl raft</c> from its archive. The scenarios that follow guides cover backup, restore and recover.</summary>
public sealed class UsingPlugin(EndToEndEnvironment environment) : RunningCluster(environment)
{
    private static readonly string[] Compared = ["AddLearner", "PromoteLearner", "RemoveMember", "MoveLeader", "DeletePod"];

    [Fact]
    public async Task The_operator_performs_the_membership_changes_and_restarts_of_a_plan()
    {
        var (first, second) = (Environment.FirstTag, Environment.SecondTag);
        Assert.Contains("would not change", await Cluster.PluginAsync("plan"));
        await AssertPlanAsync(5, first, lowestTolerance: 1);
        await AssertPlanAsync(3, first, lowestTolerance: 1);
        await AssertPlanAsync(3, second, lowestTolerance: 0);
    }

    [Fact]
    public async Task Etcdctl_reaches_each_member_by_its_name()
    {
        var ids = new HashSet<string>();
        for (var ordinal = 0; ordinal < 3; ordinal++)
        {
            var pod = $"{Cluster.Name}-{ordinal}";
            var status = await Cluster.PluginAsync("ctl", "--member", pod, "--", "endpoint", "status", "-w", "fields");
            ids.Add(status.Split('\n').Single(line => line.Contains("MemberID", StringComparison.Ordinal)));
        }

        Assert.Equal(3, ids.Count);
        var error = await Assert.ThrowsAnyAsync<Exception>(() => Cluster.PluginAsync("ctl", "--member", "other-0", "--", "get", "key"));
        Assert.Contains($"use one of {Cluster.Name}-0", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Data_survives_a_restart_and_a_replacement_and_is_not_in_a_report()
    {
        const string Value = "confidential [value]";
        Assert.Equal("OK\n", await Cluster.PluginAsync("put", "key", Value));
        var before = (await Cluster.Membership.PodsAsync()).Select(pod => pod.Metadata.Uid).ToList();

        string[] arguments = ["raft", "watch", Cluster.Name, "key", "--revision", "1", "-n", EndToEndEnvironment.Namespace];
        using var watch = Process.Start(new ProcessStartInfo("kubectl", arguments) { RedirectStandardOutput = true })!;
        try
        {
            await Cluster.PluginAsync("restart");
            await Cluster.PluginAsync("put", "key", "later");
            foreach (var line in new[] { "PUT", "key", Value, "PUT", "key", "later" })
                Assert.Equal(line, await watch.StandardOutput.ReadLineAsync().WaitAsync(TimeSpan.FromMinutes(1)));
        }
        finally
        {
            watch.Kill();
        }

        Assert.DoesNotContain(await Cluster.Membership.PodsAsync(), pod => before.Contains(pod.Metadata.Uid));
        await Command.RunAsync("kubectl", ["raft", "replace", $"{Cluster.Name}-2", "--yes", "-n", EndToEndEnvironment.Namespace]);

        Assert.Equal("key\nlater\n", await Cluster.PluginAsync("ctl", "--", "get", "key"));
        Assert.Matches(@"(?s)Fault tolerance: +1 member.*Leader +Healthy.*iB of", await Cluster.PluginAsync("status"));
        var path = Path.Combine(Environment.Artifacts, "report.zip");
        await Cluster.PluginAsync("report", "--file", path);
        using var report = ZipFile.OpenRead(path);
        Assert.NotNull(report.GetEntry($"{Cluster.Name}-0.log"));
        Assert.All(report.Entries, entry =>
            Assert.DoesNotMatch("confidential|PRIVATE KEY|LS0tLS1CRUdJTi|not collected", new StreamReader(entry.Open()).ReadToEnd()));
    }

    [Fact]
    public async Task The_audit_log_leads_from_a_revision_to_its_author_and_is_not_in_a_report()
    {
        var audited = new RaftClusterUnderTest(Environment, "audited");
        try
        {
            await Environment.Kubernetes.ApplyAsync($"{audited.Manifest(3)}\n  audit: {{level: writes}}");
            await audited.KubectlAsync("wait", "raftcluster/audited", "--for=condition=Ready", "--timeout=3m");
            await audited.PluginAsync("put", "/demo/hidden-key", "value");
            await audited.PluginAsync("ctl", "--", "del", "--prefix", "/");

            await Until.TrueAsync(
                "the deletion is logged", async () => (await audited.PluginAsync("audit", "--revision", "3")).Contains("delete / to 0"));
            var found = JsonNode.Parse(await audited.PluginAsync("audit", "--prefix", "/demo/", "--since", "10m", "-o", "json"))!;
            Assert.Equal(["KV/DeleteRange", "KV/Put"], found["lines"]!.AsArray().Select(line => (string?)line!["method"]));
            Assert.StartsWith("audited-client-tls", (string?)found["lines"]![0]!["user"]);
            Assert.NotNull(found["coveredSince"]);

            var path = Path.Combine(Environment.Artifacts, "audited.zip");
            await audited.PluginAsync("report", "--file", path);
            using var report = ZipFile.OpenRead(path);
            Assert.All(report.Entries, entry => Assert.DoesNotContain("{\"audit\":\"", new StreamReader(entry.Open()).ReadToEnd()));
        }
        finally
        {
            await audited.DeleteAsync();
        }
    }

    [Fact]
    public async Task A_caller_who_may_not_read_pods_can_use_etcdctl_with_own_certificates()
    {
        var own = new RaftClusterUnderTest(Environment, "own");
        var authority = Directory.CreateTempSubdirectory("raft-own-");
        try
        {
            await Command.RunAsync("bash", ["-ec", $$"""
                cd {{authority}}
                openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=ca -keyout ca.key -out ca.crt
                openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=own -keyout tls.key -out tls.crt \
                  -CA ca.crt -CAkey ca.key -addext basicConstraints=CA:FALSE \
                  -addext 'subjectAltName=DNS:*.own-peers.{{EndToEndEnvironment.Namespace}}.svc'
                k() { kubectl -n {{EndToEndEnvironment.Namespace}} "$@"; }
                k create secret generic own --from-file=ca.crt --from-file=tls.crt --from-file=tls.key
                k create role own --verb=get,create --resource=raftclusters,secrets,pods/portforward
                k create rolebinding own --role=own --user=guest
                """]);
            await Environment.Kubernetes.ApplyAsync(
                $"{own.Manifest(1)}\n  tls: {{serverSecretName: own, peerSecretName: own, operatorSecretName: own}}");
            await own.KubectlAsync("wait", "raftcluster/own", "--for=condition=Ready", "--timeout=3m");

            Assert.Equal("OK\n", await own.PluginAsync("ctl", "--", "put", "key", "value"));
            Assert.Equal("key\nvalue\n", await own.PluginAsync("ctl", "--as", "guest", "--", "get", "key"));
        }
        finally
        {
            authority.Delete(recursive: true);
            await own.DeleteAsync();
            await own.KubectlAsync("delete", "secret/own", "role/own", "rolebinding/own", "--ignore-not-found");
        }
    }

    private async Task AssertPlanAsync(int replicas, string version, int lowestTolerance)
    {
        var before = await ReadEventsAsync();
        var plan = JsonNode.Parse(
            await Cluster.PluginAsync("plan", "--set", $"spec.replicas={replicas}", "--set", $"spec.version={version}", "-o", "json"))!;
        var planned = plan["steps"]!.AsArray().Where(step => Compared.Contains((string?)step!["action"]))
            .Select(step => (string)step!["description"]!).ToList();

        await Cluster.PatchAsync($$"""{"replicas": {{replicas}}, "version": "{{version}}"}""");
        await Cluster.WaitUntilStableAsync(replicas, version);

        var performed = (await ReadEventsAsync()).Except(before).Select(one => one.Message).ToList();
        Assert.Equal((null, lowestTolerance), ((string?)plan["obstacle"], (int)plan["lowestTolerance"]!));
        Assert.NotEmpty(planned);
        Assert.Equal(planned.Order(), performed.Order());

        // New pods join in the order in which they happen to start.
        Assert.Equal(planned.Select(WithoutNewPod), performed.Select(WithoutNewPod));

        string WithoutNewPod(string text) => replicas == 5 ? Regex.Replace(text, "[34]", "N") : text;
    }

    private async Task<List<(long Version, string Message)>> ReadEventsAsync()
    {
        var uid = (string?)(await Cluster.ResourceAsync())["metadata"]!["uid"];
        var events = await Environment.Kubernetes.Client.CoreV1.ListNamespacedEventAsync(
            EndToEndEnvironment.Namespace, fieldSelector: $"involvedObject.uid={uid}");
        return
        [
            .. events.Items.Where(one => Compared.Contains(one.Reason))
                .Select(one => (long.Parse(one.Metadata.ResourceVersion, null), one.Message)).Order(),
        ];
    }
}
