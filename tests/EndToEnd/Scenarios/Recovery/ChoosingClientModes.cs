// SPDX-License-Identifier: Apache-2.0

using System.Text;
using Google.Protobuf;
using Grpc.Core;
using k8s;
using k8s.Models;
using Raft.EndToEnd.Tests.Backups;
using Raft.EndToEnd.Tests.Environment;
using Raft.Protocol.Etcd;

namespace Raft.EndToEnd.Tests.Scenarios.Recovery;

public sealed class ChoosingClientModes(SampleCluster shared) : RecoveryScenario(shared)
{
    private const string Plaintext = "\n  tls: {clientMode: Plaintext}\n  auth: {enabled: true}";

    [Fact]
    public Task In_each_mode_a_password_user_writes_through_a_rolling_restart_and_a_backup_verifies() => WithCleanupAsync(async () =>
    {
        await BackupGuide.RunAsync("Create a store");
        foreach (var mode in new[] { "ServerOnly", "Plaintext", "Mutual" })
        {
            var change = $$"""{"tls": {"clientMode": "{{mode}}"}, "auth": {"enabled": true} }""";
            await UnderLoadAsync($"switch to the client mode {mode}", _ => Sample.PatchAsync(change));
            var name = mode.ToLowerInvariant();
            var etcdctl = await StartClientAsync(name, hasAuthority: mode != "Plaintext", hasCertificate: mode == "Mutual");
            var login = $"--user={name}:{Encoding.UTF8.GetString((await ReadSecretAsync($"{name}-credentials")).Data["password"])}";

            await AssertWritesThroughRestartAsync(key => etcdctl([login, "put", key, "value"]), name);
            await AssertFailsAsync("authentication failed", etcdctl([$"--user={name}:wrong", "get", "app/a"]));
            await AssertFailsAsync(mode == "Mutual" ? "permission denied" : "user name is empty", etcdctl(["get", "app/a"]));
            Assert.Equal("OK\n", await Sample.PluginAsync("ctl", "--secret", $"{name}-credentials", "--", "put", "app/plugin", "value"));
            await AssertPeerPortIsClosedAsync();
            await Backup(name).ApplyAsync(References);
            await Backup(name).WaitForConditionAsync("Verified");
        }
    });

    [Fact]
    public Task No_anonymous_request_succeeds_while_a_cluster_is_created_restored_or_switched() => WithCleanupAsync(async () =>
    {
        var (created, restored) = (Track("created"), Track("restored"));
        await BackupGuide.RunAsync("Create a store");
        await BackUpAsync("without-authentication");
        await using var anonymous = new AnonymousClient(Kubernetes, created, restored, Sample);

        await Kubernetes.ApplyAsync(created.Manifest(1) + Plaintext);
        await Kubernetes.ApplyAsync($"{restored.Manifest(1)}{Plaintext}\n  bootstrap: {{backup: {{name: without-authentication}} }}");
        await Sample.PatchAsync("""{"tls": {"clientMode": "Plaintext"}, "auth": {"enabled": true}}""");

        foreach (var cluster in new[] { created, restored, Sample })
        {
            await cluster.WaitUntilStableAsync(cluster == Sample ? 3 : 1);
            await anonymous.AssertRejectedAsync(cluster);
        }
    });

    [Fact]
    public Task No_anonymous_request_succeeds_while_certificates_replace_passwords() => WithCleanupAsync(async () =>
    {
        await Sample.PatchAsync("""{"tls": {"clientMode": "Plaintext"}, "auth": {"enabled": true}}""");
        await Sample.WaitUntilStableAsync(3);
        await using var anonymous = new AnonymousClient(Kubernetes, [.. Enumerable.Repeat(Sample, 8)]);
        await anonymous.AssertRejectedAsync(Sample);

        await Sample.PatchAsync("""{"tls": {"clientMode": "Mutual"}, "auth": {"enabled": false}}""");
        await Sample.KubectlAsync(
            "wait", "raftcluster/sample", "--for=jsonpath={.status.access.authEnabled}=false", "--timeout=10m");

        Assert.All(await Sample.Membership.PodsAsync(), pod => Assert.DoesNotContain("--require-auth=true", pod.Spec.Containers[0].Args));
        await Sample.WaitUntilStableAsync(3);
        await anonymous.AssertRejectedAsync(Sample);
    });

    [Fact]
    public async Task The_status_reports_a_missing_root_password_and_an_open_port()
    {
        var cluster = Track("open");
        var plaintext = $"{cluster.Manifest(1)}\n  tls: {{clientMode: Plaintext}}";
        await AssertFailsAsync("set spec.auth.enabled", Kubernetes.ApplyAsync(plaintext));

        await Kubernetes.ApplyAsync($"{plaintext}\n  auth: {{enabled: true, rootPasswordSecretRef: {{name: absent, key: password}} }}");
        await Resource(cluster).WaitForConditionAsync("Ready", "False", message: "secret absent needs the key password");
        await Resource(cluster).WaitForEventAsync("AccessFailed");

        await Kubernetes.ApplyAsync($"{plaintext}\n  auth: {{enabled: false}}");
        await Resource(cluster).WaitForConditionAsync("OpenAccess", message: "full access");
        await Resource(cluster).WaitForConditionAsync("Ready");
        using var member = new MemberConnection((await cluster.Membership.PodsAsync())[0], "open", identity: null, Kubernetes.Dialer);
        await member.KeyValue.PutAsync(new() { Key = ByteString.CopyFromUtf8("anonymous") });
    }

    [Fact]
    public async Task The_guide_moves_the_data_and_users_of_a_Bitnami_release()
    {
        await using var etcd = await SourceEtcd.StartAsync(Kubernetes);
        foreach (var command in (string[])
        [
            "put app/greeting hello", "user add root:root-secret", "user grant-role root root", "user add app:app-secret", "role add app",
            "role grant-permission app readwrite app/ --prefix", "user grant-role app app", "auth enable",
        ])
        {
            await Command.RunAsync("etcdctl", ["--endpoints", etcd.Url, .. command.Split(' ')]);
        }

        var store = Track("store");
        var guide = new Guide(Environment, "move-from-bitnami")
        {
            Variables = { ["SOURCE_URL"] = etcd.Url, ["SOURCE_SECRET"] = "my-etcd" },
        };
        try
        {
            await Sample.KubectlAsync("create", "secret", "generic", "my-etcd", "--from-literal=etcd-root-password=root-secret");
            await guide.RunAsync("Start the standby", "Freeze the release");
            await etcd.StopAsync();
            await guide.RunAsync("Complete the promotion");

            using var member = new MemberConnection((await store.Membership.PodsAsync())[0], "store", identity: null, Kubernetes.Dialer);
            foreach (var user in new[] { "root", "app" })
            {
                var token = (await member.Auth.AuthenticateAsync(new() { Name = user, Password = $"{user}-secret" })).Token;
                var request = new RangeRequest { Key = ByteString.CopyFromUtf8("app/greeting") };
                Assert.Equal("hello", (await member.KeyValue.RangeAsync(request, [new("token", token)])).Kvs[0].Value.ToStringUtf8());
            }
        }
        finally
        {
            await Sample.KubectlAsync("delete", "secrets", "my-etcd", "store-root", "--ignore-not-found");
        }
    }

    private static async Task AssertFailsAsync(string message, Task command) =>
        Assert.Contains(message, (await Assert.ThrowsAsync<CommandFailedException>(() => command)).Message);

    private async Task WithCleanupAsync(Func<Task> scenario)
    {
        try
        {
            await scenario();
        }
        finally
        {
            await Sample.KubectlAsync("delete", "pods", "--selector", "app=etcdctl", "--now");
            await Sample.KubectlAsync("delete", "raftusers", "--all");
            await DiscardSampleAsync();
        }
    }

    private Task<V1Secret> ReadSecretAsync(string name) => Kubernetes.Client.CoreV1.ReadNamespacedSecretAsync(name, Namespace);

    /// <summary>Creates a password user and a pod with its Secret. Returns a function that runs etcdctl there.</summary>
    private async Task<Func<string[], Task<string>>> StartClientAsync(string name, bool hasAuthority, bool hasCertificate)
    {
        var user = new CustomResource(Kubernetes, "RaftUser", name);
        await user.ApplyAsync("clusterRef: {name: sample}, authentication: Password, permissions: [{prefix: app/, access: ReadWrite}]");
        await user.WaitForConditionAsync("Ready", message: "permissions apply");
        var data = (await ReadSecretAsync($"{name}-credentials")).Data;
        Assert.Equal((hasAuthority, hasCertificate), (data.ContainsKey("ca.crt"), data.ContainsKey("tls.key")));
        await Kubernetes.ApplyAsync($$"""
            apiVersion: v1
            kind: Pod
            metadata: {name: {{name}}, namespace: {{Namespace}}, labels: {app: etcdctl} }
            spec:
              automountServiceAccountToken: false
              securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault} }
              volumes: [{name: user, secret: {secretName: {{name}}-credentials} }]
              containers:
              - name: app
                image: {{Environment.Registry}}/raft-datastore:{{Environment.FirstTag}}-etcdctl
                command: [/etcdctl, --endpoints=127.0.0.1:2379, watch, idle]
                securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]} }
                volumeMounts: [{name: user, mountPath: /user}]
            """);
        await Sample.KubectlAsync("wait", $"pod/{name}", "--for=condition=Ready", "--timeout=2m");
        var endpoints = Encoding.UTF8.GetString(data["endpoints"]);
        string[] flags = [$"--endpoints={endpoints}", "--cacert=/user/ca.crt", "--cert=/user/tls.crt", "--key=/user/tls.key"];
        return arguments =>
            Sample.KubectlAsync(["exec", name, "--", "/etcdctl", .. flags[..(hasCertificate ? 4 : hasAuthority ? 2 : 1)], .. arguments]);
    }

    /// <summary>A write may fail when its member stops, but it must succeed when it is repeated.</summary>
    private async Task AssertWritesThroughRestartAsync(Func<string, Task> put, string name)
    {
        var pods = (await Sample.Membership.PodsAsync()).Select(pod => pod.Uid()).ToList();
        await Sample.PatchAsync($$"""{"restartAt": "{{DateTime.UtcNow:yyyy-MM-ddTHH:mm:ssZ}}"}""");
        var restart = Task.Run(async () =>
        {
            await Until.TrueAsync("all pods are new", Timeout, async () =>
                !(await Sample.Membership.PodsAsync()).Any(pod => pods.Contains(pod.Uid())));
            await Sample.WaitUntilStableAsync(3);
        });

        var count = 0;
        for (; !restart.IsCompleted; count++)
        {
            if (await Record.ExceptionAsync(() => put($"app/{name}/{count}")) is not null)
                await put($"app/{name}/{count}");
        }

        await restart;
        var range = new RangeRequest { Key = ByteString.CopyFromUtf8($"app/{name}/"), RangeEnd = ByteString.CopyFromUtf8($"app/{name}0") };
        Assert.Equal(count, (await (await Sample.Membership.LeaderAsync()).KeyValue.RangeAsync(range)).Count);
    }

    private async Task AssertPeerPortIsClosedAsync()
    {
        var pod = (await Sample.Membership.PodsAsync())[0];
        var peer = ClientIdentity.From(await ReadSecretAsync("sample-peer-tls"));
        var client = ClientIdentity.From(await ReadSecretAsync("sample-client-tls"));
        async Task AskAsync(ClientIdentity? identity)
        {
            using var member = new MemberConnection(pod, $"{pod.Name()}.sample-peers.{Namespace}.svc", identity, Kubernetes.Dialer, 2380);
            await member.Bootstrap.IdentityAsync(new(), deadline: DateTime.UtcNow.AddSeconds(10));
        }

        await AskAsync(peer);
        foreach (var identity in new[] { null, peer with { Certificate = null }, peer with { Certificate = client.Certificate } })
            await Assert.ThrowsAsync<RpcException>(() => AskAsync(identity));
    }
}
