// SPDX-License-Identifier: Apache-2.0

using k8s.Autorest;
using Raft.Operator.Api;
using Raft.Operator.Host.Tests.Kubernetes;

namespace Raft.Operator.Host.Tests.Backups;

/// <summary>Tests the backup resources against the validation logic of a current Kubernetes version.</summary>
public sealed class BackupResourceTests(ApiServer server) : IAsyncLifetime
{
    private const string References = "clusterRef: {name: db}, storeRef: {name: offsite}";

    private string _namespace = "";
    private BackupNamespace _space = null!;

    public async ValueTask InitializeAsync() => _space = new BackupNamespace(server.Admin, _namespace = await server.NewNamespaceAsync());

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    [Theory]
    [InlineData("RaftBackupStore", "", "exactly one")]
    [InlineData("RaftBackupStore", "s3: {bucket: b}, volume: {claimName: c}", "exactly one")]
    [InlineData("RaftBackupStore", "volume: {claimName: c, subPath: a/../..}", "spec.volume.subPath")]
    [InlineData("RaftBackupStore", "gcs: {bucket: b}, encryption: {keySecretRef: {name: k, key: ../k}}", "keySecretRef.key")]
    [InlineData("RaftBackup", "clusterRef: {name: db}", "spec.storeRef")]
    [InlineData("RaftBackup", References + ", deletionPolicy: Perhaps", "spec.deletionPolicy")]
    [InlineData("RaftBackupSchedule", References, "spec.schedule")]
    [InlineData("RaftBackupSchedule", References + ", schedule: '@daily', timeZone: ../../etc", "spec.timeZone")]
    [InlineData("RaftBackupSchedule", References + ", schedule: '@daily', verification: {interval: 7d}", "verification.interval")]
    public async Task Rejects_an_invalid_spec(string kind, string spec, string message) => Assert.Contains(
        message, (await Assert.ThrowsAsync<InvalidOperationException>(() => CreateAsync(kind, spec))).Message, StringComparison.Ordinal);

    [Fact]
    public async Task The_policies_of_a_backup_can_change_but_its_cluster_and_store_cannot()
    {
        await CreateAsync("RaftBackup", References);
        await _space.PatchAsync<RaftBackup>("sample", """{"spec":{"deletionPolicy":"Delete"}}""");
        foreach (var field in (string[])["clusterRef", "storeRef"])
        {
            var error = await Assert.ThrowsAsync<HttpOperationException>(() =>
                _space.PatchAsync<RaftBackup>("sample", $$"""{"spec": {"{{field}}": {"name": "other"} } }"""));
            Assert.Contains($"{field} cannot be changed", error.Response.Content, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("raftbackupstore", "rbst", "REACHABLE")]
    [InlineData("raftbackup", "rbk", "VERIFICATION")]
    [InlineData("raftbackupschedule", "rbs", "LAST BACKUP")]
    public async Task Accepts_and_lists_the_example_from_the_reference_page(string page, string shortName, string column)
    {
        var text = await File.ReadAllTextAsync(Repository.Find($"docs/reference/{page}.md"));
        await CreateAsync(text.Split("```yaml\n")[1].Split("```")[0]);
        Assert.Contains(column, await server.KubectlAsync(["get", shortName, "--namespace", _namespace]), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("backups.store.s3.bucket=b", "db", 1)]
    [InlineData("backups.storeRef.name=shared", "shared", 0)]
    public async Task The_cluster_chart_creates_a_schedule_with_a_new_or_existing_store(string setting, string store, int created)
    {
        await CreateAsync(await RenderAsync($"{setting},backups.retention.last=3"));
        var spec = Assert.Single(await _space.ListAsync<RaftBackupSchedule>()).Spec;
        Assert.Equal(("db", store, 3), (spec.ClusterRef.Name, spec.StoreRef.Name, spec.Retention.Last));
        Assert.Equal(created, (await _space.ListAsync<RaftBackupStore>()).Count);
    }

    [Theory]
    [InlineData("backups.suspend=true", "either backups.store or backups.storeRef")]
    [InlineData("backups.store.s3.buckit=b", "schema")]
    public async Task The_cluster_chart_rejects_incomplete_values(string setting, string message) => Assert.Contains(
        message, (await Assert.ThrowsAsync<InvalidOperationException>(() => RenderAsync(setting))).Message, StringComparison.Ordinal);

    private Task<string> RenderAsync(string settings) => Helm.RunAsync(
        "template", "db", Repository.Find("charts/raft-cluster"), "--namespace", _namespace, "--set", $"backups.enabled=true,{settings}");

    private Task<string> CreateAsync(string kind, string spec) =>
        CreateAsync($"apiVersion: raft.io/v1alpha1\nkind: {kind}\nmetadata: {{name: sample}}\nspec: {{{spec}}}");

    private Task<string> CreateAsync(string manifest) =>
        server.KubectlAsync(["create", "--validate=strict", "--namespace", _namespace, "-f", "-"], manifest);
}
