// SPDX-License-Identifier: Apache-2.0

using k8s;
using k8s.Models;
using Microsoft.Extensions.DependencyInjection;
using Raft.Consensus;
using Raft.Operator.Api;
using Raft.Operator.Effects.Execution;
using Raft.Operator.Effects.Observation;
using Raft.Operator.Effects.Status;
using Raft.Operator.Host.Tests.Kubernetes;
using Raft.Operator.Planning;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Host.Tests;

/// <summary>Executes the steps of a recovery against a real API server, with the permissions that the chart grants.</summary>
public sealed class RecoveryStepTests(ApiServer server) : IAsyncLifetime
{
    private static readonly RecoveryStatus Approved = new()
    {
        State = RecoveryStates.Approved,
        Proposal = "c1/db-0/7/48",
        Survivor = new() { Name = "db-0", ClusterId = "c1", MemberId = "1", LastLogTerm = 7, LastLogIndex = 48 },
    };

    private static readonly RecoveryStep.RecordRecovery Start =
        new("test", Approved with { State = RecoveryStates.Fencing }, new(new ClusterId(0xc2), new MemberId(2)));

    private static readonly RecoveryStep.RecordRecovery Abandon = new("test", new(), new(new ClusterId(0xc1), new MemberId(1)));

    private string _namespace = null!;
    private Clusters _clusters = null!;
    private RunningOperator _operator = null!;

    public async ValueTask InitializeAsync()
    {
        _namespace = await server.NewNamespaceAsync();
        _clusters = new Clusters(server, _namespace);
        // The operator watches another namespace, so only the tests execute steps.
        _operator = await RunningOperator.StartAsync(server, await server.NewNamespaceAsync());
        await _clusters.CreateAsync("db");
        await SucceedAsync(new Step.RecordBootstrapped("test", new ClusterId(0xc1), new MemberId(1)));
        await SucceedAsync(new RecoveryStep.RecordRecovery("test", Approved));
        await _clusters.PatchAsync("db", """{"metadata":{"annotations":{"raft.io/approve-recovery":"c1/db-0/7/48"}}}""");
    }

    public ValueTask DisposeAsync() => _operator.DisposeAsync();

    [Fact]
    public async Task Replaces_the_cluster_ID_once_and_a_stale_status_cannot_revert_it()
    {
        var stale = await _clusters.GetAsync("db");
        await SucceedAsync(Start);

        await RejectAsync("has changed", Start with { Identity = new(new ClusterId(0xc3), new MemberId(3)) }, stale);
        var derived = new RaftClusterStatus { Phase = Phases.QuorumLost, ClusterId = "c1", Recovery = Approved };
        await _operator.Services.GetRequiredService<IStatusWriter>().WriteAsync(stale, derived, isTransient: false, default);

        var status = (await _clusters.GetAsync("db")).Status;
        Assert.Equal(("c2", "2", true, Start.Next), (status.ClusterId, status.FirstMemberId, status.Bootstrapped, status.Recovery));
        Assert.Equal(["c1"], status.FormerClusterIds);

        await SucceedAsync(Abandon);
        status = (await _clusters.GetAsync("db")).Status;
        Assert.Equal(("c1", Abandon.Next), (status.ClusterId, status.Recovery));
        Assert.Equal(["c2"], status.FormerClusterIds);
    }

    /// <summary>Regression test: after the last RaftBackup was deleted, the API server rejected every status of its cluster.</summary>
    [Fact]
    public async Task Can_clear_optional_status_fields()
    {
        var writer = _operator.Services.GetRequiredService<IStatusWriter>();
        var complete = new RaftClusterStatus
        {
            Backup = new() { Recoverable = new() { To = DateTime.UtcNow } },
            Bootstrap = new() { Revision = 1 },
            Members = [new() { Name = "db-0", Failure = new() { ExitCode = 74 } }],
        };
        await writer.WriteAsync(await _clusters.GetAsync("db"), complete, isTransient: false, default);

        await writer.WriteAsync(await _clusters.GetAsync("db"), new() { Members = [new() { Name = "db-0" }] }, isTransient: false, default);

        var status = (await _clusters.GetAsync("db")).Status;
        Assert.Equal((null, null, null), (status.Backup, status.Bootstrap, status.Members![0].Failure));
    }

    [Fact]
    public async Task Does_not_start_a_recovery_after_the_cluster_was_paused_or_the_approval_was_removed()
    {
        var running = await _clusters.GetAsync("db");
        var approved = await _clusters.PatchAsync("db", """{"spec":{"paused":true}}""");
        await RejectAsync("has changed", Start, running);

        await SucceedAsync(new RecoveryStep.RemoveApproval("test", IsStale: true));
        await RejectAsync("has changed", Start, approved);
    }

    [Fact]
    public async Task Fences_only_the_planned_claim_of_a_former_member_during_the_approved_recovery()
    {
        var (survivor, former) = (await CreateClaimAsync("data-db-0"), await CreateClaimAsync("data-db-1"));
        await RejectAsync("no approved recovery", former);
        await SucceedAsync(Start);
        await RejectAsync("survivor", survivor);
        await RejectAsync("has been replaced", former with { ClaimUid = "earlier" });
        await RejectAsync("not been fenced", new RecoveryStep.ForceNewCluster("test", "127.0.0.1", survivor.Claim, survivor.ClaimUid));
        var stale = await _clusters.GetAsync("db");
        await SucceedAsync(Abandon);
        await RejectAsync("has changed", former, stale);

        Assert.False(await IsDeletedAsync(survivor) || await IsDeletedAsync(former));
    }

    [Theory]
    [InlineData("Delete", false, "Delete")]
    [InlineData("Retain", false, "Retain")]
    [InlineData("Delete", true, "Retain")]
    public async Task Retains_a_fenced_volume_and_restores_its_policy_unless_it_was_reused(string policy, bool isReused, string expected)
    {
        var fence = await CreateClaimAsync("data-db-1", policy);
        await SucceedAsync(Start);

        await SucceedAsync(fence);
        await SucceedAsync(fence);

        var fenced = Assert.Single((await _clusters.GetAsync("db")).Status.FencedVolumes!);
        Assert.True(await IsDeletedAsync(fence));
        Assert.Equal("Retain", await ReadPolicyAsync());
        if (isReused)
        {
            await server.Admin.CoreV1.PatchPersistentVolumeAsync(
                new V1Patch("""{"spec":{"claimRef":{"uid":"another"}}}""", V1Patch.PatchType.MergePatch), fenced.Name);
        }

        await SucceedAsync(new RecoveryStep.ReleaseVolume("test", fenced));
        Assert.Equal(expected, await ReadPolicyAsync());
        Assert.Empty((await _clusters.GetAsync("db")).Status.FencedVolumes!);

        async Task<string> ReadPolicyAsync() =>
            (await server.Admin.CoreV1.ReadPersistentVolumeAsync(fenced.Name)).Spec.PersistentVolumeReclaimPolicy;
    }

    [Fact]
    public async Task Counts_a_volume_as_lost_only_if_it_or_its_only_node_was_deleted()
    {
        var reader = _operator.Services.GetRequiredService<VolumeLossReader>();
        await CreateClaimAsync("local", nodeLabel: "kubernetes.io/hostname");
        await CreateClaimAsync("zonal");
        var labels = new Dictionary<string, string> { ["kubernetes.io/hostname"] = _namespace };
        var node = await server.Admin.CoreV1.CreateNodeAsync(new V1Node { Metadata = new() { GenerateName = "node-", Labels = labels } });
        Assert.Null(await reader.ReadAsync($"{_namespace}-local", default));

        await server.Admin.CoreV1.DeleteNodeAsync(node.Name());

        Assert.NotNull(await reader.ReadAsync($"{_namespace}-local", default));
        Assert.NotNull(await reader.ReadAsync($"{_namespace}-deleted", default));
        Assert.Null(await reader.ReadAsync($"{_namespace}-zonal", default));
    }

    /// <summary>Creates a bound PVC, and returns the step that would fence it.</summary>
    [Fact]
    public async Task Marks_the_PVC_of_a_replaced_cluster_unless_it_has_another_UID()
    {
        var claim = await CreateClaimAsync("data-old-0");
        var record = new ReplacementRecord("db", DateTimeOffset.UnixEpoch, WasForced: true);
        await server.KubectlAsync(["label", "pvc", claim.Claim, "-n", _namespace, "raft.io/cluster=old"]);

        Assert.NotNull(await ExecuteAsync(new StandbyStep.MarkReplaced("test", claim.Claim, "other", record), planned: null));
        await SucceedAsync(new StandbyStep.MarkReplaced("test", claim.Claim, claim.ClaimUid, record));

        var marked = await server.Admin.CoreV1.ReadNamespacedPersistentVolumeClaimAsync(claim.Claim, _namespace);
        Assert.Equal(record, VolumeView.From(marked, new("old", _namespace))!.ReplacedBy);
    }

    private async Task<RecoveryStep.FenceVolume> CreateClaimAsync(
        string name, string policy = "Delete", string nodeLabel = "topology.kubernetes.io/zone")
    {
        var volume = $"{_namespace}-{name}";
        var size = new Dictionary<string, ResourceQuantity> { ["storage"] = new("1Gi") };
        var claim = await server.Admin.CoreV1.CreateNamespacedPersistentVolumeClaimAsync(
            new V1PersistentVolumeClaim
            {
                Metadata = new() { Name = name },
                Spec = new() { AccessModes = ["ReadWriteOnce"], Resources = new() { Requests = size }, VolumeName = volume },
            },
            _namespace);
        var node = new V1NodeSelectorRequirement { Key = nodeLabel, OperatorProperty = "In", Values = [_namespace] };
        await server.Admin.CoreV1.CreatePersistentVolumeAsync(new V1PersistentVolume
        {
            Metadata = new() { Name = volume },
            Spec = new()
            {
                AccessModes = ["ReadWriteOnce"],
                Capacity = size,
                Local = new() { Path = "/data" },
                NodeAffinity = new() { Required = new() { NodeSelectorTerms = [new() { MatchExpressions = [node] }] } },
                ClaimRef = new() { Name = name, NamespaceProperty = _namespace, Uid = claim.Uid() },
                PersistentVolumeReclaimPolicy = policy,
            },
        });
        return new("test", name, claim.Uid());
    }

    private async Task<bool> IsDeletedAsync(RecoveryStep.FenceVolume fence) =>
        (await server.Admin.CoreV1.ReadNamespacedPersistentVolumeClaimAsync(fence.Claim, _namespace)).DeletionTimestamp() is not null;

    private async Task SucceedAsync(Step step) => Assert.Null(await ExecuteAsync(step, planned: null));

    private async Task RejectAsync(string message, Step step, RaftCluster? planned = null) =>
        Assert.Contains(message, await ExecuteAsync(step, planned), StringComparison.Ordinal);

    private async Task<string?> ExecuteAsync(Step step, RaftCluster? planned) =>
        await _operator.Services.GetRequiredService<IStepExecutor>().ExecuteAsync(planned ?? await _clusters.GetAsync("db"), step, default);
}
