// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Text.Json.Nodes;
using k8s;
using k8s.Autorest;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Extensions.CustomResources;
using Raft.Operator.Host.Tests.Kubernetes;

namespace Raft.Operator.Host.Tests;

/// <summary>Tests the CRD and RaftCluster resources against the validation logic of a current Kubernetes version.</summary>
public sealed class CustomResourceTests(ApiServer server) : IAsyncLifetime
{
    private const string MinimalSpec = """{"version":"1"}""";
    private string _namespace = "";

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => _namespace = await server.NewNamespaceAsync();

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    [Fact]
    public async Task Accepts_the_CRD_without_warnings()
    {
        var definition = await server.Admin.ApiextensionsV1.ReadCustomResourceDefinitionAsync("raftclusters.raft.io", cancellationToken: Stop);
        Assert.Equal(
            ["Established", "NamesAccepted"],
            definition.Status.Conditions.Where(condition => condition.Status == "True").Select(condition => condition.Type).Order(StringComparer.Ordinal));
    }

    /// <summary>Verifies that the test server detects an invalid default, a mistake that once made the CRD impossible to install.</summary>
    [Fact]
    public async Task Rejects_a_CRD_whose_default_violates_a_validation_rule()
    {
        var definition = CustomResourceDefinition.Of(typeof(RaftCluster));
        definition["spec"]!["versions"]![0]!["schema"]!["openAPIV3Schema"]!["properties"]!["spec"]!["properties"]!["tls"]!["default"] = new JsonObject();
        var error = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            server.KubectlAsync(["apply", "--server-side", "--force-conflicts", "--dry-run=server", "-f", "-"], definition.ToJsonString()));
        Assert.Contains("no such key: enabled", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("raftcluster", "replicated key-value store")]
    [InlineData("raftcluster.spec", "Desired state of the cluster")]
    [InlineData("raftcluster.status", "Observed state of the cluster")]
    public async Task Kubectl_explain_describes_the_resource(string field, string description)
    {
        var words = (await server.KubectlAsync(["explain", field])).Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        Assert.Contains(description, string.Join(' ', words), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Applies_all_defaults_to_a_minimal_spec()
    {
        var created = await CreateAsync("minimal", MinimalSpec);
        Assert.Equal(
            """
            {"disruptionBudget":{"enabled":true},"image":"raft-datastore","imagePullPolicy":"IfNotPresent","paused":false,"recovery":{"keepLostVolumes":true,"lostPodSeconds":300,"proposeAfterSeconds":300},
            "replicas":3,"storage":{"retention":{"whenDeleted":"Retain","whenScaled":"Delete"},"size":"8Gi"},
            "tls":{"authorityDays":3650,"certificateDays":90,"enabled":true},"updates":{"hold":false},"version":"1"}
            """.ReplaceLineEndings(string.Empty),
            created["spec"]!.ToJsonString());
    }

    [Theory]
    [InlineData("""{"version":"1","tls":{}}""")]
    [InlineData("""{"version":"1","tls":{"enabled":false},"storage":{}}""")]
    [InlineData("""{"version":"1","tls":{"serverSecretName":"a","peerSecretName":"b","operatorSecretName":"c"}}""")]
    [InlineData("""{"version":"1","serverOptions":{"heartbeatIntervalMilliseconds":50,"extraFlags":{"max-txn-ops":"512"}}}""")]
    [InlineData("""{"version":"1","placement":{"topologySpreadConstraints":[],"tolerations":[{"operator":"Exists"}]}}""")]
    [InlineData("""{"version":"1","resources":{"limits":{"memory":"1Gi"}},"clientService":{"type":"LoadBalancer"}}""")]
    public async Task Accepts_a_valid_spec(string spec) => await CreateAsync("valid", spec);

    [Theory]
    [InlineData("""{}""", "spec.version: Required value")]
    [InlineData("""{"version":"no tag"}""", "spec.version")]
    [InlineData("""{"version":"1","replicas":0}""", "greater than or equal to 1")]
    [InlineData("""{"version":"1","replicas":10}""", "less than or equal to 9")]
    [InlineData("""{"version":"1","storage":{"size":"lots"}}""", "spec.storage.size")]
    [InlineData("""{"version":"1","storage":{"retention":{"whenDeleted":"Perhaps"}}}""", "Unsupported value")]
    [InlineData("""{"version":"1","tls":{"peerSecretName":"mine"}}""", "set serverSecretName, peerSecretName and operatorSecretName together")]
    [InlineData("""{"version":"1","serverOptions":{"heartbeatIntervalMilliseconds":300}}""", "at least five times")]
    [InlineData("""{"version":"1","replica":3}""", "unknown field")]
    [InlineData("""{"version":"1","tls":{"enabeld":true}}""", "unknown field")]
    public async Task Rejects_an_invalid_spec(string spec, string message) => await RejectedAsync(message, () => CreateAsync("invalid", spec));

    [Theory]
    [InlineData("""{"backup":{"name":"a"}}""", null)]
    [InlineData("""{"backup":{"name":"a","target":{"latest":true},"bumpRevision":0}}""", null)]
    [InlineData("""{"backup":{"storeRef":{"name":"a"},"clusterId":"3f2a","target":{"time":"2026-12-17T01:30:00Z"}}}""", null)]
    [InlineData("""{"etcd":{"endpoints":["http://127.0.0.1:2379"],"mode":"Copy"}}""", null)]
    [InlineData("""{"etcdSnapshot":{"storeRef":{"name":"a"},"key":"etcd.db"}}""", null)]
    [InlineData("""{}""", "exactly one of backup, etcd, etcdSnapshot and follow")]
    [InlineData("""{"backup":{"name":"a"},"etcd":{"endpoints":["http://127.0.0.1"]}}""", "exactly one of backup, etcd")]
    [InlineData("""{"backup":{"name":"a","storeRef":{"name":"a"}}}""", "exactly one of name and storeRef")]
    [InlineData("""{"backup":{"name":"a","clusterName":"b"}}""", "require storeRef")]
    [InlineData("""{"backup":{"storeRef":{"name":"a"},"clusterName":"../b"}}""", "backup.clusterName")]
    [InlineData("""{"backup":{"name":"a","target":{"revision":1,"logIndex":1}}}""", "exactly one of latest")]
    [InlineData("""{"backup":{"name":"a","bumpRevision":-1}}""", "greater than or equal to 0")]
    [InlineData("""{"etcd":{"endpoints":[]}}""", "at least 1 items")]
    [InlineData("""{"etcdSnapshot":{"key":"etcd.db"}}""", "storeRef: Required value")]
    public async Task Validates_the_bootstrap_source(string bootstrap, string? message)
    {
        Task Create() => CreateAsync("restored", $$"""{"version":"1","bootstrap":{{bootstrap}}}""");
        await (message is null ? Create() : RejectedAsync(message, Create));
    }

    [Fact]
    public async Task Rejects_a_name_that_is_too_long() =>
        await RejectedAsync("at most 40 characters", () => CreateAsync(new string('a', 41), MinimalSpec));

    [Theory]
    [InlineData(MinimalSpec, """{"replicas":5}""")]
    [InlineData(MinimalSpec, """{"version":"2","paused":true}""")]
    [InlineData(MinimalSpec, """{"storage":{"size":"1Ti"}}""")]
    [InlineData("""{"version":"1","storage":{"size":"1024Mi"}}""", """{"storage":{"size":"2G"}}""")]
    [InlineData(MinimalSpec, """{"tls":null,"storage":null}""")]
    [InlineData(MinimalSpec, """{"tls":{"certificateDays":30,"enabled":null}}""")]
    [InlineData("""{"version":"1","tls":{"enabled":false}}""", """{"tls":{"extraSubjectNames":["db.example"]}}""")]
    [InlineData(MinimalSpec, """{"storage":{"size":"4Gi","storageClassName":"fast"}}""")]
    [InlineData(MinimalSpec, """{"restartAt":"2026-12-30T10:00:00,123456789+01:00"}""")]
    [InlineData(MinimalSpec, """{"clientService":{"type":"NodePort","nodePort":32379}}""")]
    public async Task Accepts_an_update(string spec, string change)
    {
        await CreateAsync("updated", spec);
        await UpdateAsync("updated", change);
    }

    [Theory]
    [InlineData(MinimalSpec, """{"tls":{"enabled":false}}""", "TLS cannot be enabled or disabled")]
    [InlineData("""{"version":"1","tls":{"enabled":false}}""", """{"tls":null}""", "TLS cannot be enabled or disabled")]
    public async Task Rejects_an_update_of_an_immutable_field(string spec, string change, string message)
    {
        await CreateAsync("immutable", spec);
        await RejectedAsync(message, () => UpdateAsync("immutable", change));
    }

    [Fact]
    public async Task The_scale_subresource_updates_and_validates_the_replica_count()
    {
        await CreateAsync("scaled", MinimalSpec);
        await server.KubectlAsync(["scale", "raftcluster/scaled", "--replicas=5", "--namespace", _namespace]);
        Assert.Equal("5", await server.KubectlAsync(["get", "raftcluster/scaled", "--output=jsonpath={.spec.replicas}", "--namespace", _namespace]));
        var error = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            server.KubectlAsync(["scale", "raftcluster/scaled", "--replicas=10", "--namespace", _namespace]));
        Assert.Contains("less than or equal to 9", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_status_update_does_not_change_the_spec()
    {
        await CreateAsync("reported", MinimalSpec);
        var patch = new V1Patch("""{"spec":{"replicas":5},"status":{"phase":"Running","replicas":3}}""", V1Patch.PatchType.MergePatch);
        await server.Admin.CustomObjects.PatchNamespacedCustomObjectStatusAsync<JsonObject>(
            patch, RaftCluster.Group, RaftCluster.Version, _namespace, RaftCluster.Plural, "reported", cancellationToken: Stop);
        Assert.Equal("3 Running", await server.KubectlAsync(
            ["get", "raftcluster/reported", "--output=jsonpath={.spec.replicas} {.status.phase}", "--namespace", _namespace]));
    }

    [Theory]
    [InlineData("")]
    [InlineData("replicas=1,tls.enabled=false,storage.size=100Mi,nameOverride=other")]
    [InlineData("tls.serverSecretName=a,tls.peerSecretName=b,tls.operatorSecretName=c,tls.extraSubjectNames={db.example,10.0.0.1}")]
    [InlineData("serverOptions.quotaBackendBytes=8589934592,serverOptions.logLevel=debug,serverOptions.electionTimeoutMilliseconds=2000")]
    [InlineData("clientService.type=NodePort,clientService.annotations.a=b,podLabels.a=b,podAnnotations.a=b,priorityClassName=high,paused=true")]
    [InlineData("imagePullSecrets[0].name=registry,disruptionBudget.maxUnavailable=1,resources.limits.memory=1Gi,placement.nodeSelector.disk=fast")]
    [InlineData("bootstrap.backup.name=a,bootstrap.backup.target.revision=3000000000,recovery.proposeAfterSeconds=60")]
    public async Task Accepts_the_RaftClusters_that_the_chart_renders(string settings)
    {
        var rendered = await Helm.RunAsync("template", "charted", Repository.Find("charts/raft-cluster"), "--namespace", _namespace, "--set", settings);
        // Test both ways of creating the object: Helm 3 uses a plain create, and Helm 4 uses server-side apply.
        await server.KubectlAsync(["create", "--validate=strict", "-f", "-"], rendered);
        await server.KubectlAsync(["apply", "--server-side", "--validate=strict", "-f", "-"], rendered);
    }

    [Fact]
    public Task Accepts_the_example_in_the_documentation() =>
        server.KubectlAsync(["create", "--validate=strict", "--namespace", _namespace, "-f", Repository.Find("docs/examples/raftcluster.yaml")]);

    [Fact]
    public async Task Accepts_the_manifest_of_the_production_guide()
    {
        var manifest = await File.ReadAllTextAsync(Repository.Find("docs/examples/production.yaml"));

        await server.KubectlAsync(["create", "--validate=strict", "--namespace", _namespace, "-f", "-"], manifest);

        Assert.Empty(Planning.SpecValidator.Validate(await new Clusters(server, _namespace).GetAsync("production")));
        Assert.Contains(manifest, await File.ReadAllTextAsync(Repository.Find("docs/how-to/run-in-production.md")), StringComparison.Ordinal);
    }

    private static async Task RejectedAsync(string message, Func<Task> request)
    {
        var error = await Assert.ThrowsAsync<HttpOperationException>(request);
        Assert.Contains(error.Response.StatusCode, new[] { HttpStatusCode.UnprocessableEntity, HttpStatusCode.BadRequest });
        Assert.Contains(message, error.Response.Content, StringComparison.Ordinal);
    }

    private async Task<JsonObject> CreateAsync(string name, string spec)
    {
        var resource = new JsonObject
        {
            ["apiVersion"] = $"{RaftCluster.Group}/{RaftCluster.Version}",
            ["kind"] = RaftCluster.KindName,
            ["metadata"] = new JsonObject { ["name"] = name },
            ["spec"] = JsonNode.Parse(spec),
        };
        return await server.Admin.CustomObjects.CreateNamespacedCustomObjectAsync<JsonObject>(
            resource, RaftCluster.Group, RaftCluster.Version, _namespace, RaftCluster.Plural, fieldValidation: "Strict", cancellationToken: Stop);
    }

    private Task<JsonObject> UpdateAsync(string name, string change) => server.Admin.CustomObjects.PatchNamespacedCustomObjectAsync<JsonObject>(
        new V1Patch($$"""{"spec":{{change}}}""", V1Patch.PatchType.MergePatch), RaftCluster.Group, RaftCluster.Version, _namespace, RaftCluster.Plural,
        name, fieldValidation: "Strict", cancellationToken: Stop);
}
