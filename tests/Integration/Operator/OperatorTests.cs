// SPDX-License-Identifier: Apache-2.0

using System.Net;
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
        await _clusters.CreateAsync("db");
        await Until.TrueAsync("the StatefulSet exists", () => ExistsAsync(StatefulSetAsync));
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
                    Ports = [new V1ServicePort { Port = 2379 }],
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
        await using var running = await RunningOperator.StartAsync(server, await server.NewNamespaceAsync());
        var writer = running.Services.GetRequiredService<ObjectWriter>();
        var desired = new DesiredState(cluster);

        await Assert.ThrowsAsync<StepRejectedException>(() => writer.CreateAsync(desired.ServiceAccount, Stop));
        await Assert.ThrowsAsync<HttpOperationException>(() => writer.UpdateAsync(desired.ServiceAccount, "another-uid", Stop));

        var current = await server.Admin.CoreV1.ReadNamespacedServiceAccountAsync("db", _namespace, cancellationToken: Stop);
        Assert.Null(current.Metadata.OwnerReferences);
        Assert.Equal(existing.Metadata.Uid, current.Metadata.Uid);
        await writer.CreateAsync(desired.ClientService, Stop);
        Assert.True(await ExistsAsync(ClientServiceAsync));
    }

    [Fact]
    public async Task Reports_an_invalid_change_that_the_API_server_accepts_and_changes_nothing()
    {
        await using var running = await RunningOperator.StartAsync(server, _namespace);
        await _clusters.CreateAsync("db", spec => spec.Storage.Size = "8Gi");
        await Until.TrueAsync("the StatefulSet exists", () => ExistsAsync(StatefulSetAsync));
        var before = (await StatefulSetAsync()).Metadata.Generation;
        await _clusters.PatchAsync("db", """{"spec":{"storage":{"size":"4Gi"},"version":"v2"}}""");
        await Until.TrueAsync("a condition reports the problem", async () =>
            Clusters.Condition(await _clusters.GetAsync("db"), ConditionTypes.SpecValid) == "False");
        await Until.TrueAsync("an event reports the problem", async () =>
            (await server.Admin.CoreV1.ListNamespacedEventAsync(_namespace, cancellationToken: Stop)).Items
                .Any(each => each.Type == "Warning" && each.Message.Contains("shrink", StringComparison.Ordinal)));
        Assert.Equal(before, (await StatefulSetAsync()).Metadata.Generation);

        await _clusters.PatchAsync("db", """{"spec":{"storage":{"size":"8Gi"}}}""");
        await Until.TrueAsync("the corrected spec is applied", async () =>
            (await StatefulSetAsync()).Spec.Template.Spec.Containers.Any(container => container.Image.EndsWith(":v2", StringComparison.Ordinal)));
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
    public async Task A_cluster_that_is_deleted_during_a_change_takes_ownership_of_its_PVCs()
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
            "policy", "v1beta1", _namespace, "poddisruptionbudgets", "db", Stop);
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

    [Fact]
    public async Task Another_replica_takes_over_immediately_after_a_graceful_shutdown()
    {
        await using var first = await RunningOperator.StartAsync(server, _namespace, "first", leaderElection: true);
        await Until.TrueAsync("the first replica leads", async () => await HolderAsync() == "first");
        await using var second = await RunningOperator.StartAsync(server, _namespace, "second", leaderElection: true);
        await _clusters.CreateAsync("db");
        await Until.TrueAsync("the first replica reconciles", () => ExistsAsync(StatefulSetAsync));
        Assert.Equal("first", await HolderAsync());

        var stopped = DateTime.UtcNow;
        await first.StopAsync();
        await Until.TrueAsync("the second replica leads", async () => await HolderAsync() == "second");
        Assert.InRange(DateTime.UtcNow - stopped, TimeSpan.Zero, TimeSpan.FromSeconds(12));
        await DeleteAsync<V1Service>("db-client");
        await Until.TrueAsync("the second replica reconciles", () => ExistsAsync(ClientServiceAsync));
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

    private async Task<string?> HolderAsync()
    {
        try
        {
            var lease = await server.Admin.CoordinationV1.ReadNamespacedLeaseAsync(
                OperatorHost.Name, ApiServer.OperatorNamespace, cancellationToken: Stop);
            return lease.Spec.HolderIdentity;
        }
        catch (HttpOperationException error) when (error.Response.StatusCode == HttpStatusCode.NotFound)
        {
            return null;
        }
    }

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
