// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using System.Net;
using k8s;
using k8s.Models;
using Microsoft.Extensions.Logging;
using Raft.Operator.Api;
using Raft.Operator.Host.Tests.Kubernetes;

namespace Raft.Operator.Host.Tests.Backups;

/// <summary>Runs the backup controllers on a real API server, with the permissions of the chart and with simulated Jobs.</summary>
public sealed class BackupControllerTests(ApiServer server) : IAsyncLifetime
{
    /// <summary>The longest name that Kubernetes accepts.</summary>
    private static readonly string LongName = "v1.2-" + new string('x', 248);

    private string _namespace = null!;
    private BackupNamespace _space = null!;

    public async ValueTask InitializeAsync()
    {
        _namespace = await server.NewNamespaceAsync();
        _space = new BackupNamespace(server.Admin, _namespace);
        var cluster = await new Clusters(server, _namespace).CreateAsync("db", spec => spec.Paused = true);
        cluster.Status = new RaftClusterStatus
        {
            Bootstrapped = true,
            ClusterId = "c1",
            Leader = "db-0",
            Members = [new() { Name = "db-0", Role = "Leader", Health = "Healthy" }],
        };
        await server.Admin.CustomObjects.ReplaceNamespacedCustomObjectStatusAsync(
            cluster, RaftCluster.Group, RaftCluster.Version, _namespace, RaftCluster.Plural, "db");
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Takes_verifies_and_deletes_a_backup_with_one_Job_each(bool losesResponses)
    {
        await using var running = await StartAsync(losesResponses ? [new LostResponses()] : []);
        await CreateBackupAsync();
        await _space.UntilAsync<RaftBackup>("the backup waits", all => all[0].Status.Conditions is [{ Reason: "StoreNotFound" }, ..]);
        await CreateStoreAsync();
        await _space.UntilAsync<RaftBackup>(
            "the backup is verified", all => all[0].Status is { Attempts: 1, Position.Revision: 42, Verification.Result: "Verified" });
        await _space.UntilAsync<V1Job>("all Jobs are deleted", all => all is []);

        await _space.DeleteAsync<RaftBackup>(LongName);
        await _space.UntilAsync<RaftBackup>("the finalizer is removed", all => all is []);

        Assert.Equal(["BackupTask", "DeleteTask", "ProbeTask", "VerifyTask"], _space.Tasks.Select(task => task.GetType().Name).Order());
        var events = await server.Admin.CoreV1.ListNamespacedEventAsync(_namespace);
        if (!losesResponses)
            Assert.Contains(events.Items, each => each.Reason == "BackupVerified");
    }

    [Fact]
    public async Task A_restarted_operator_replaces_a_Job_on_a_lost_node()
    {
        await CreateStoreAsync();
        await CreateBackupAsync();
        await using (await StartAsync())
            await Until.TrueAsync("both Jobs exist", async () => (await _space.ListAsync<V1Job>()).Count == 2);
        await _space.RunJobsAsync(hangsOnNode: "deleted-node");

        await using var restarted = await StartAsync();

        await _space.UntilAsync<RaftBackup>("the retry succeeds", all => all[0].Status is { Phase: BackupPhases.Completed, Attempts: 2 });
        Assert.Contains(
            (await server.Admin.CoreV1.ListNamespacedEventAsync(_namespace)).Items,
            each => each.Reason == "BackupAttemptFailed" && each.Message.Contains("NodeLost", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_changed_archiver_does_not_keep_the_rejection_of_its_former_pod()
    {
        await using var running = await StartAsync();
        await CreateStoreAsync();
        await _space.CreateAsync(new RaftBackupSchedule
        {
            Metadata = { Name = "yearly" },
            Spec = { ClusterRef = { Name = "db" }, StoreRef = { Name = LongName }, Schedule = "@yearly", Archiving = { Enabled = true } },
        });
        await _space.UntilAsync<V1Deployment>("the archiver exists", all => all is [_]);
        const string Rejection =
            """{"status": {"conditions": [{"type": "ReplicaFailure", "status": "True", "message": "must specify limits.cpu"}]}}""";

        await server.Admin.AppsV1.PatchNamespacedDeploymentStatusAsync(
            new V1Patch(Rejection, V1Patch.PatchType.MergePatch), (await _space.ListAsync<V1Deployment>())[0].Name(), _namespace);

        await _space.UntilAsync<V1Deployment>("the archiver has limits", all =>
            all is [var one] && one.Spec.Template.Spec.Containers[0].Resources.Limits is { Count: > 0 });
        Assert.Null(Assert.Single(await _space.ListAsync<V1Deployment>()).Status.Conditions);
    }

    [Fact]
    public async Task A_schedule_backs_up_verifies_applies_retention_and_maintains_the_archiver()
    {
        await using var running = await StartAsync();
        await CreateStoreAsync();
        await _space.CreateAsync(new RaftBackupSchedule
        {
            Metadata = { Name = LongName },
            Spec = { ClusterRef = { Name = "db" }, StoreRef = { Name = LongName }, Schedule = "@yearly" },
        });
        await _space.UntilAsync<RaftBackupSchedule>(
            "retention has run", all => all[0].Status is { LastVerified: not null, PendingDeletions: ["next"] });
        await Until.TrueAsync("the metrics show the verification", async () => (await running.ScrapeAsync()).Any(line =>
            line.StartsWith("raft_backup_last_verified", StringComparison.Ordinal) && !line.EndsWith(" 0", StringComparison.Ordinal)));
        Assert.Null(Assert.Single(await _space.ListAsync<RaftBackup>()).OwnerReferences());

        await _space.PatchAsync<RaftBackupSchedule>(LongName, """{"spec":{"archiving":{"enabled":true}}}""");
        await _space.UntilAsync<V1Deployment>("the archiver exists", all => all is [{ Metadata.Generation: 1 }]);
        await _space.PatchAsync<RaftBackupSchedule>(LongName, """{"spec":{"archiving":{"maxDelaySeconds":1}}}""");
        await _space.UntilAsync<V1Deployment>("the archiver is updated", all => all is [{ Metadata.Generation: 2 }]);
        await _space.PatchAsync<RaftBackupSchedule>(LongName, """{"spec":{"archiving":{"enabled":false}}}""");
        await _space.UntilAsync<V1Deployment>("the archiver is deleted", all => all is []);

        var verifiedAt = (await _space.ListAsync<RaftBackupSchedule>())[0].Status.LastVerifiedAt;
        await Until.TrueAsync("the verification is one second old", () => DateTime.UtcNow > verifiedAt?.AddSeconds(1));
        await _space.PatchAsync<RaftBackupSchedule>(LongName, """{"spec":{"verification":{"interval":"1s"}}}""");
        await _space.UntilAsync<RaftBackupSchedule>("the backup is verified again", all => all[0].Status.LastVerifiedAt > verifiedAt);
    }

    [Fact]
    public async Task Without_an_agent_image_the_operator_does_not_need_backup_permissions()
    {
        var requests = new ConcurrentQueue<string>();
        var recorder = new RequestInterceptor(request =>
        {
            requests.Enqueue(request);
            return null;
        });
        await using var application = OperatorHost.Build(
            new() { Namespace = _namespace, LeaderElection = false, Listen = new Uri("http://127.0.0.1:0"), LogLevel = LogLevel.Warning },
            _ => server.NewOperatorClient(recorder));
        await application.StartAsync();

        await _space.UntilAsync<RaftCluster>("the cluster is reconciled", all => all[0].Status.Phase == Phases.Paused);
        await application.StopAsync();
        Assert.All(requests, request => Assert.DoesNotMatch("/(raftbackup|jobs|deployments)", request));
    }

    /// <summary>Discards the operator's updates of the cluster status, so that the cluster looks healthy without any members.</summary>
    private Task<RunningOperator> StartAsync(params DelegatingHandler[] handlers) => RunningOperator.StartAsync(
        server, _namespace, handlers:
        [
            new RequestInterceptor(request => request.EndsWith("/db/status", StringComparison.Ordinal) ? (HttpStatusCode.OK, "{}") : null),
            .. handlers,
        ]);

    private Task<RaftBackupStore> CreateStoreAsync() =>
        _space.CreateAsync(new RaftBackupStore { Metadata = { Name = LongName }, Spec = { Volume = new() { ClaimName = "backups" } } });

    private Task<RaftBackup> CreateBackupAsync() => _space.CreateAsync(new RaftBackup
    {
        Metadata = { Name = LongName },
        Spec = { ClusterRef = { Name = "db" }, StoreRef = { Name = LongName }, DeletionPolicy = RaftBackupSpec.Delete },
    });

    /// <summary>Fails each write after it has taken effect. For the planners, this is equivalent to a crash after every write.</summary>
    private sealed class LostResponses : DelegatingHandler
    {
        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var response = await base.SendAsync(request, cancellationToken);
            if (request.Method == HttpMethod.Get)
                return response;
            response.Dispose();
            throw new HttpRequestException("the response was lost");
        }
    }
}
