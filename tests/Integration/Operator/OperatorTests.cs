// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Text.RegularExpressions;
using k8s;
using k8s.Autorest;
using k8s.Models;
using KubeOps.KubernetesClient;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Raft.Operator.Api;
using Raft.Operator.Effects;
using Raft.Operator.Effects.Certificates;
using Raft.Operator.Effects.Execution;
using Raft.Operator.Effects.Observation;
using Raft.Operator.Extensions.LeaderElection;
using Raft.Operator.Host.Controllers;
using Raft.Operator.Host.Tests.Kubernetes;
using Raft.Operator.Planning;

namespace Raft.Operator.Host.Tests;

/// <summary>
/// Tests the complete operator against a real API server, with the permissions that its chart grants. No Kubernetes controllers are
/// running, so no pods are created.
/// </summary>
public sealed class OperatorTests(ApiServer server) : IAsyncLifetime
{
    private string _namespace = null!;
    private Clusters _clusters = null!;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _namespace = await server.NewNamespaceAsync();
        _clusters = new Clusters(server, _namespace);
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    [Fact]
    public async Task Creates_all_objects_of_a_cluster_and_reports_its_steps()
    {
        await using var running = await RunningOperator.StartAsync(server, _namespace);
        const string Note = "\U0001F600 \\uD83D\\uDE00";
        await _clusters.CreateAsync("db", spec => spec.PodAnnotations = new Dictionary<string, string> { ["note"] = Note });
        await Until.TrueAsync("the StatefulSet exists", () => ExistsAsync(StatefulSetAsync));
        Assert.Equal(Note, (await StatefulSetAsync()).Spec.Template.Metadata.Annotations["note"]);
        await server.Admin.CoreV1.ReadNamespacedServiceAsync("db-peers", _namespace, cancellationToken: Stop);
        await server.Admin.CoreV1.ReadNamespacedServiceAsync("db-client", _namespace, cancellationToken: Stop);
        await server.Admin.CoreV1.ReadNamespacedServiceAccountAsync("db", _namespace, cancellationToken: Stop);
        foreach (var secret in (string[])["db-ca", "db-ca-peers", "db-server-tls", "db-peer-tls", "db-client-tls"])
            await server.Admin.CoreV1.ReadNamespacedSecretAsync(secret, _namespace, cancellationToken: Stop);
        await Until.TrueAsync("the steps caused events", async () =>
            (await server.Admin.CoreV1.ListNamespacedEventAsync(_namespace, cancellationToken: Stop)).Items
                .Any(each => each.InvolvedObject.Name == "db" && each.Reason == "CreateObject"));
        await Until.TrueAsync("the status is current and not Available", async () =>
            await _clusters.GetAsync("db") is { Status.ObservedGeneration: 1 } cluster
            && Clusters.Condition(cluster, ConditionTypes.Available) == "False");
    }

    /// <summary>Tools that follow kstatus take a resource without <c>observedGeneration</c> for ready.</summary>
    [Fact]
    public async Task A_resource_is_not_current_before_the_operator_has_seen_it() =>
        Assert.Equal(-1, (await _clusters.CreateAsync("db")).Status.ObservedGeneration);

    [Fact]
    public async Task Reverts_external_changes()
    {
        await using var running = await RunningOperator.StartAsync(server, _namespace);
        await _clusters.CreateAsync("db");
        await Until.TrueAsync("the StatefulSet exists", () => ExistsAsync(StatefulSetAsync));
        await DeleteAsync<V1Service>("db-client");
        await Until.TrueAsync("the Service exists again", () => ExistsAsync(ClientServiceAsync));

        var patch = new V1Patch("""{"spec":{"updateStrategy":{"type":"RollingUpdate"}}}""", V1Patch.PatchType.MergePatch);
        await server.Admin.AppsV1.PatchNamespacedStatefulSetAsync(patch, "db", _namespace, cancellationToken: Stop);
        await Until.TrueAsync(
            "the update strategy is restored", async () => (await StatefulSetAsync()).Spec.UpdateStrategy.Type == "OnDelete");
    }

    [Fact]
    public async Task Uses_an_existing_object_only_if_it_is_annotated_for_adoption()
    {
        var authority = await server.Admin.CoreV1.CreateNamespacedSecretAsync(
            new V1Secret { Metadata = new V1ObjectMeta { Name = "db-ca" } }, _namespace, cancellationToken: Stop);
        var service = await server.Admin.CoreV1.CreateNamespacedServiceAsync(
            new V1Service
            {
                Metadata = new V1ObjectMeta { Name = "db-client" },
                Spec = new V1ServiceSpec
                {
                    Selector = new Dictionary<string, string> { ["app"] = "shop" },
                    Ports = [new V1ServicePort { Name = "web", Port = 80 }],
                },
            },
            _namespace, cancellationToken: Stop);
        await using var running = await RunningOperator.StartAsync(server, _namespace);
        await _clusters.CreateAsync("db");
        await Until.TrueAsync("a condition reports both objects", async () =>
            (await _clusters.GetAsync("db")).Status?.Conditions?.FirstOrDefault(condition => condition.Type == ConditionTypes.ObjectsOwned)
                is { Status: "False", Message: { } message }
            && message.Contains("Secret db-ca", StringComparison.Ordinal) && message.Contains("Service db-client", StringComparison.Ordinal));
        Assert.Equal(authority.Metadata.ResourceVersion, (await AuthorityAsync()).Metadata.ResourceVersion);
        Assert.Equal(service.Metadata.ResourceVersion, (await ClientServiceAsync()).Metadata.ResourceVersion);
        Assert.False(await ExistsAsync(StatefulSetAsync));

        var consent = new V1Patch("""{"metadata":{"annotations":{"raft.io/adopt-by":"db"}}}""", V1Patch.PatchType.MergePatch);
        await server.Admin.CoreV1.PatchNamespacedSecretAsync(consent, "db-ca", _namespace, cancellationToken: Stop);
        await server.Admin.CoreV1.PatchNamespacedServiceAsync(consent, "db-client", _namespace, cancellationToken: Stop);
        // Trigger a reconciliation. The objects lack the cluster label, so the operator's watches do not report the new annotation.
        await _clusters.PatchAsync("db", """{"metadata":{"annotations":{"checked":"true"}}}""");
        await Until.TrueAsync("the StatefulSet exists", () => ExistsAsync(StatefulSetAsync));
        Assert.Null((await AuthorityAsync()).GetAnnotation(Labels.AdoptBy));
        Assert.Equal("raft", (await ClientServiceAsync()).Spec.Selector["app.kubernetes.io/name"]);

        Task<V1Secret> AuthorityAsync() => server.Admin.CoreV1.ReadNamespacedSecretAsync("db-ca", _namespace, cancellationToken: Stop);
    }

    /// <summary>Another user can create an object after the operator has observed that it does not exist.</summary>
    [Fact]
    public async Task Does_not_overwrite_an_object_that_was_created_concurrently()
    {
        var cluster = await _clusters.CreateAsync("db");
        var existing = await server.Admin.CoreV1.CreateNamespacedServiceAccountAsync(
            new V1ServiceAccount { Metadata = new V1ObjectMeta { Name = "db" } }, _namespace, cancellationToken: Stop);
        var hidden = new RequestInterceptor(
            request => Regex.IsMatch(request, "GET .*/serviceaccounts/db") ? (HttpStatusCode.NotFound, "{}") : null);
        await using var running = await RunningOperator.StartAsync(server, await server.NewNamespaceAsync(), handlers: hidden);
        var writer = running.Services.GetRequiredService<ObjectWriter>();
        var desired = new DesiredState(cluster);

        await Assert.ThrowsAsync<StepRejectedException>(() => writer.CreateAsync(desired.ServiceAccount, Stop));
        await Assert.ThrowsAsync<HttpOperationException>(() => writer.UpdateAsync(desired.ServiceAccount, "another-uid", Stop));

        var current = await server.Admin.CoreV1.ReadNamespacedServiceAccountAsync("db", _namespace, cancellationToken: Stop);
        Assert.Null(current.Metadata.OwnerReferences);
        Assert.Equal(existing.Metadata.Uid, current.Metadata.Uid);
        await writer.CreateAsync(desired.ClientService, Stop);
        Assert.True(await ExistsAsync(ClientServiceAsync));

        var budget = desired.DisruptionBudget(1, new KubernetesFeatures(PolicyV1: true, UnhealthyPodEvictionPolicy: false));
        await writer.CreateAsync(budget, Stop);
        await Assert.ThrowsAsync<StepRejectedException>(() => writer.CreateAsync(budget, Stop));
    }

    [Theory]
    [InlineData("""{"spec":{"replicas":0}}""")]
    [InlineData("""{"spec":{"storage":{"size":"much"}}}""")]
    [InlineData("""{"spec":{"version":"no tag"}}""")]
    [InlineData("""{"spec":{"storage":{"retention":{"whenDeleted":"Perhaps"}}}}""")]
    public async Task The_API_server_rejects_a_spec_that_violates_the_schema(string patch)
    {
        await _clusters.CreateAsync("db");
        var error = await Assert.ThrowsAsync<HttpOperationException>(() => _clusters.PatchAsync("db", patch));
        Assert.Equal(HttpStatusCode.UnprocessableEntity, error.Response.StatusCode);
    }

    [Fact]
    public async Task A_cluster_with_the_Delete_policy_takes_ownership_of_its_PVCs_on_deletion()
    {
        await using var running = await RunningOperator.StartAsync(server, _namespace);
        var cluster = await _clusters.CreateAsync("db", spec => spec.Storage.Retention.WhenDeleted = VolumeRetentionSpec.Delete);
        await Until.TrueAsync("the finalizer is attached", async () =>
            (await _clusters.GetAsync("db")).Metadata.Finalizers?.Contains(RaftClusterFinalizer.Identifier) == true);
        await Until.TrueAsync("the StatefulSet exists", () => ExistsAsync(StatefulSetAsync));
        await server.Admin.CoreV1.CreateNamespacedPersistentVolumeClaimAsync(ClaimOf(cluster), _namespace, cancellationToken: Stop);
        await _clusters.DeleteAsync("db");
        await Until.TrueAsync("the cluster is deleted", async () => !await ExistsAsync(() => _clusters.GetAsync("db")));
        var claim = await server.Admin.CoreV1.ReadNamespacedPersistentVolumeClaimAsync("data-db-0", _namespace, cancellationToken: Stop);
        Assert.Contains(claim.Metadata.OwnerReferences, owner => owner.Uid == cluster.Metadata.Uid);
    }

    [Theory]
    [InlineData("db-ca", "db-server-tls")]
    [InlineData("db-ca-peers", "db-peer-tls")]
    public async Task Replaces_a_deleted_CA_and_continues_to_trust_its_certificates(string authority, string leaf)
    {
        await using var running = await RunningOperator.StartAsync(server, _namespace);
        await _clusters.CreateAsync("db");
        await Until.TrueAsync("the StatefulSet exists", () => ExistsAsync(StatefulSetAsync));
        var before = await SecretAsync(leaf);
        await DeleteAsync<V1Secret>(authority);
        await Until.TrueAsync("both authorities are trusted", async () => Certificates(await SecretAsync(leaf), "ca.crt") == 2);
        Assert.Equal(before.Data["tls.crt"], (await SecretAsync(leaf)).Data["tls.crt"]);
        Assert.Equal(2, Certificates(await SecretAsync(authority), "ca.crt"));

        Task<V1Secret> SecretAsync(string name) => server.Admin.CoreV1.ReadNamespacedSecretAsync(name, _namespace, cancellationToken: Stop);
        static int Certificates(V1Secret secret, string key) => SecretReader.Certificates(secret, key).Count;
    }

    [Fact]
    public async Task Deletes_the_disruption_budget_if_the_spec_disables_it()
    {
        await using var running = await RunningOperator.StartAsync(server, _namespace);
        await _clusters.CreateAsync("db");
        await Until.TrueAsync("the budget exists", () => ExistsAsync(BudgetAsync));
        await _clusters.PatchAsync("db", """{"spec":{"disruptionBudget":{"enabled":false}}}""");
        await Until.TrueAsync("the budget is deleted", async () => !await ExistsAsync(BudgetAsync));

        Task<object> BudgetAsync() => server.Admin.CustomObjects.GetNamespacedCustomObjectAsync(
            "policy", "v1", _namespace, "poddisruptionbudgets", "db", Stop);
    }

    [Fact]
    public async Task Removes_the_finalizer_after_one_minute_of_failures()
    {
        var cluster = await _clusters.CreateAsync("db", spec => spec.Storage.Retention.WhenDeleted = VolumeRetentionSpec.Delete);
        await server.Admin.CoreV1.CreateNamespacedPersistentVolumeClaimAsync(ClaimOf(cluster), _namespace, cancellationToken: Stop);
        using var client = new KubernetesClient(new KubernetesClientConfiguration(), server.NewAdminClient());
        var leadership = new Leadership();
        leadership.Acquire();
        var finalizer = new RaftClusterFinalizer(
            client, new FailingExecutor(), leadership, TimeProvider.System, NullLogger<RaftClusterFinalizer>.Instance);

        cluster.Metadata.DeletionTimestamp = DateTime.UtcNow;
        var failure = await finalizer.FinalizeAsync(cluster, Stop);
        Assert.Equal("failed", failure.ErrorMessage);
        Assert.NotNull(failure.RequeueAfter);
        cluster.Metadata.DeletionTimestamp = DateTime.UtcNow - TimeSpan.FromMinutes(2);
        Assert.True((await finalizer.FinalizeAsync(cluster, Stop)).IsSuccess);
    }

    [Theory]
    [InlineData("POST .*/secrets")]
    [InlineData("POST .*/serviceaccounts")]
    [InlineData("POST .*/events")]
    [InlineData("PATCH .*/services/")]
    [InlineData("PATCH .*/poddisruptionbudgets/")]
    [InlineData("PATCH .*/statefulsets/")]
    [InlineData("PATCH .*/raftclusters/db$")]
    [InlineData("PATCH .*/raftclusters/db/status")]
    [InlineData("PUT .*/secrets/")]
    [InlineData("PATCH .*/persistentvolumeclaims/")]
    [InlineData("DELETE .*/poddisruptionbudgets/")]
    public async Task Reconciliation_recovers_from_a_failed_API_write(string write)
    {
        var attempts = 0;
        var failure = new RequestInterceptor(request =>
            Regex.IsMatch(request, write) && Interlocked.Increment(ref attempts) == 1 ? (HttpStatusCode.InternalServerError, "{}") : null);
        var cluster = await _clusters.CreateAsync("db", spec =>
        {
            spec.Storage.Size = "8Gi";
            spec.Storage.Retention.WhenDeleted = VolumeRetentionSpec.Delete;
        });
        var claim = ClaimOf(cluster);
        claim.Metadata.Labels = null;
        claim.SetAnnotation(Labels.AdoptBy, "db");
        await server.Admin.CoreV1.CreateNamespacedPersistentVolumeClaimAsync(claim, _namespace, cancellationToken: Stop);
        await using var running = await RunningOperator.StartAsync(server, _namespace, handlers: failure);
        await Until.TrueAsync("the StatefulSet exists", () => ExistsAsync(StatefulSetAsync));

        await _clusters.PatchAsync("db", """{"spec":{"replicas":5,"disruptionBudget":{"enabled":false},"tls":{"extraSubjectNames":["db"]}}}""");

        await Until.TrueAsync("the last change is applied", async () => (await StatefulSetAsync()).Spec.Replicas == 5);
        await Until.TrueAsync("a write follows the failure", () => Volatile.Read(ref attempts) > 1);
    }

    [Fact]
    public async Task Mounts_a_foreign_PVC_only_if_it_is_annotated_for_adoption()
    {
        var claim = ClaimOf(await _clusters.CreateAsync("db", spec => spec.Storage.Size = "8Gi"));
        claim.Metadata.Labels = null;
        await server.Admin.CoreV1.CreateNamespacedPersistentVolumeClaimAsync(claim, _namespace, cancellationToken: Stop);
        await using var running = await RunningOperator.StartAsync(server, _namespace);
        await WaitForConflictAsync("persistentvolumeclaim data-db-0 raft.io/adopt-by=db");
        Assert.False(await ExistsAsync(StatefulSetAsync));

        var consent = new V1Patch("""{"metadata":{"annotations":{"raft.io/adopt-by":"db"}}}""", V1Patch.PatchType.MergePatch);
        await server.Admin.CoreV1.PatchNamespacedPersistentVolumeClaimAsync(consent, "data-db-0", _namespace, cancellationToken: Stop);
        await _clusters.PatchAsync("db", """{"metadata":{"annotations":{"checked":"true"}}}""");

        await Until.TrueAsync("the StatefulSet exists", () => ExistsAsync(StatefulSetAsync));
        claim = await server.Admin.CoreV1.ReadNamespacedPersistentVolumeClaimAsync("data-db-0", _namespace, cancellationToken: Stop);
        Assert.Null(claim.Metadata.OwnerReferences);
    }

    [Fact]
    public async Task Reuses_a_PVC_that_was_retained_from_an_earlier_cluster()
    {
        var claim = ClaimOf(await _clusters.CreateAsync("db", spec => spec.Storage.Size = "8Gi"));
        claim.SetLabel(Labels.ClusterUid, "earlier");
        await server.Admin.CoreV1.CreateNamespacedPersistentVolumeClaimAsync(claim, _namespace, cancellationToken: Stop);

        await using var running = await RunningOperator.StartAsync(server, _namespace);

        await Until.TrueAsync("the StatefulSet exists", () => ExistsAsync(StatefulSetAsync));
    }

    /// <summary>Without this trigger, the operator would take up to a minute to notice that a name conflict is resolved.</summary>
    [Fact]
    public async Task An_annotation_triggers_a_reconciliation()
    {
        await server.Admin.CoreV1.CreateNamespacedSecretAsync(
            new V1Secret { Metadata = new V1ObjectMeta { Name = "db-ca" } }, _namespace, cancellationToken: Stop);
        await _clusters.CreateAsync("db");
        await using var running = await RunningOperator.StartAsync(server, _namespace);
        await WaitForConflictAsync("Secret db-ca");
        // Wait for the reconciliation triggered by the status update to finish. The operator does not watch the foreign Secret.
        await Task.Delay(TimeSpan.FromMilliseconds(500), Stop);
        await DeleteAsync<V1Secret>("db-ca");

        await _clusters.PatchAsync("db", """{"metadata":{"annotations":{"checked":"true"}}}""");

        await Until.TrueAsync("the conflict is resolved", TimeSpan.FromSeconds(45), async () =>
            Clusters.Condition(await _clusters.GetAsync("db"), ConditionTypes.ObjectsOwned) == "True");
    }

    /// <summary>
    /// The published KubeOps packages need this permission, because they increment an event's count with an update instead of a patch.
    /// </summary>
    [Fact]
    public async Task The_chart_grants_permission_to_update_events()
    {
        using var client = server.NewOperatorClient();
        var repeated = await client.CoreV1.CreateNamespacedEventAsync(
            new Corev1Event { Metadata = new() { Name = "repeated" }, InvolvedObject = new() { NamespaceProperty = _namespace } },
            _namespace, cancellationToken: Stop);
        repeated.Count = 2;

        Assert.Equal(2, (await client.CoreV1.ReplaceNamespacedEventAsync(repeated, "repeated", _namespace, cancellationToken: Stop)).Count);
    }

    [Theory]
    [InlineData("26", false)]
    [InlineData("27", true)]
    [InlineData("30+", true)]
    public async Task Detects_support_for_the_eviction_of_unhealthy_pods(string minor, bool isSupported)
    {
        var version = new RequestInterceptor(request => request == "GET /version" ? (HttpStatusCode.OK, $$"""{"minor":"{{minor}}"}""") : null);
        using var client = new KubernetesClient(new KubernetesClientConfiguration(), server.NewOperatorClient(version));

        Assert.Equal(isSupported, (await new KubernetesFeatureReader(client).ReadAsync(Stop)).UnhealthyPodEvictionPolicy);
    }

    private sealed class FailingExecutor : IStepExecutor
    {
        public Task<string?> ExecuteAsync(RaftCluster cluster, Step step, CancellationToken cancellationToken) =>
            Task.FromResult<string?>("failed");
    }

    private static V1PersistentVolumeClaim ClaimOf(RaftCluster cluster) => new()
    {
        Metadata = new V1ObjectMeta { Name = $"data-{cluster.Metadata.Name}-0", Labels = Labels.All(cluster) },
        Spec = new V1PersistentVolumeClaimSpec
        {
            AccessModes = ["ReadWriteOnce"],
            Resources = new V1VolumeResourceRequirements { Requests = new Dictionary<string, ResourceQuantity> { ["storage"] = new("8Gi") } },
        },
    };

    private Task WaitForConflictAsync(string text) => Until.TrueAsync($"a condition mentions {text}", async () =>
        (await _clusters.GetAsync("db")).Status?.Conditions?.FirstOrDefault(condition => condition.Type == ConditionTypes.ObjectsOwned)
            is { Status: "False", Message: { } message } && message.Contains(text, StringComparison.Ordinal));

    /// <summary>Deletes an object without parsing the response, whose type depends on the server version.</summary>
    private async Task DeleteAsync<T>(string name)
        where T : IKubernetesObject<V1ObjectMeta>
    {
        using var client = new KubernetesClient(new KubernetesClientConfiguration(), server.NewAdminClient());
        await client.DeleteAsync<T>(name, _namespace, Stop);
    }

    private Task<V1Service> ClientServiceAsync() =>
        server.Admin.CoreV1.ReadNamespacedServiceAsync("db-client", _namespace, cancellationToken: Stop);

    private Task<V1StatefulSet> StatefulSetAsync() => server.Admin.AppsV1.ReadNamespacedStatefulSetAsync("db", _namespace, cancellationToken: Stop);

    private static async Task<bool> ExistsAsync<T>(Func<Task<T>> read)
    {
        try
        {
            await read();
            return true;
        }
        catch (HttpOperationException error) when (error.Response.StatusCode == HttpStatusCode.NotFound)
        {
            return false;
        }
    }
}
