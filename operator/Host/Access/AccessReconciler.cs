// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using k8s;
using k8s.Models;
using KubeOps.Abstractions.Events;
using KubeOps.Abstractions.Rbac;
using KubeOps.KubernetesClient;
using Raft.Operator.Api;
using Raft.Operator.Effects;
using Raft.Operator.Effects.Access;
using Raft.Operator.Extensions.Caching;
using Raft.Operator.Extensions.Events;
using Raft.Operator.Host.Metrics;
using Raft.Operator.Host.Options;
using Raft.Operator.Planning.Access;
using Raft.Operator.Planning.Reporting;

namespace Raft.Operator.Host.Access;

/// <summary>Reconciles who can access a cluster: its NetworkPolicy, authentication, users and roles.</summary>
[EntityRbac(typeof(RaftUser), Verbs = RbacVerb.List | RbacVerb.Watch | RbacVerb.Patch)]
[EntityRbac(typeof(RaftRole), Verbs = RbacVerb.List | RbacVerb.Watch)]
[EntityRbac(typeof(V1NetworkPolicy), Verbs = RbacVerb.Get | RbacVerb.Create | RbacVerb.Update | RbacVerb.Delete)]
[GenericRbac(Groups = [RaftCluster.Group], Resources = ["raftusers/status", "raftroles/status"], Verbs = RbacVerb.Patch)]
internal sealed class AccessReconciler(
    IKubernetesClient kubernetes, EventThrottle events, ClusterMetrics metrics, OperatorOptions options, TimeProvider time,
    ILogger<AccessReconciler> logger)
{
    private readonly AccessWriter _writer = new(kubernetes);

    /// <returns>False if something has failed, so that the reconciliation should be repeated soon.</returns>
    public async Task<bool> RunAsync(ObjectKey key, AccessScope scope, ConfirmedPasswords confirmed, CancellationToken stop)
    {
        var failure = (string?)null;
        var statusFailure = await TryAsync(async () =>
        {
            var previous = scope.Users.ConvertAll(user => KubernetesJson.Serialize(user.Status));
            AccessReport report;
            (report, failure) = scope.Suspension is { } cause ? (AccessReport.Of(cause), null) : await ApplyAsync(scope, confirmed, stop);
            foreach (var role in scope.Roles.Where(role => !HibernationReport.KeepsStatus(scope.Cluster, role, role.Status)))
                await ReportAsync(role, role.Status, KubernetesJson.Serialize(role.Status), report, stop);
            foreach (var (user, before) in scope.Users.Zip(previous))
            {
                if (!HibernationReport.KeepsStatus(scope.Cluster, user, user.Status))
                    await ReportAsync(user, user.Status, before, report, stop);
            }
        }, stop);

        failure ??= statusFailure;
        metrics.Reconciled(failure is null ? "success" : "failure");
        if (failure is not null)
            logger.LogWarning("Failed to reconcile the access to {Cluster}: {Error}", key, failure);
        return failure is null;
    }

    /// <summary>Returns the error message, or null.</summary>
    private static async Task<string?> TryAsync(Func<Task> apply, CancellationToken stop)
    {
        try
        {
            await apply();
            return null;
        }
        catch (Exception error) when (!stop.IsCancellationRequested)
        {
            return error is RpcException ? $"a request for users or roles failed: {CallFailure.Describe(error)}" : error.Message;
        }
    }

    /// <summary>Applies the NetworkPolicy and the users. A failure of one does not hold up the other.</summary>
    private async Task<(AccessReport, string? Failure)> ApplyAsync(AccessScope scope, ConfirmedPasswords confirmed, CancellationToken stop)
    {
        var cluster = scope.Cluster!;
        var (before, obstacle) = (cluster.Status.Access, scope.HasUsers ? scope.Obstacle : null);
        var status = (before ?? new()) with { };
        var policyFailure = await TryAsync(async () =>
        {
            var existing = await _writer.FindPolicyAsync(cluster, stop);
            await _writer.ExecuteAsync(cluster, NetworkPolicyPlanner.Plan(cluster, existing, options.OwnNamespace), stop);
            status.NetworkPolicy = cluster.Spec.NetworkPolicy?.Enabled == true ? true : null;
        }, stop);

        AppliedUsers? applied = null;
        var userFailure = !scope.HasUsers || (obstacle is not null && !scope.PreparesUsers) ? null : await TryAsync(async () =>
        {
            var synchronizer = new UserSynchronizer(kubernetes, cluster, confirmed, step => Log(cluster, step), time.GetUtcNow(), stop);
            applied = await synchronizer.RunAsync(scope.Users, scope.Roles);
            if (scope.PreparesUsers)
                return;
            status.AuthEnabled = applied.IsAuthEnabled;
            (status.CopiedUsers, status.CopiedRoles) = (applied.CopiedUsers, applied.CopiedRoles);
            status.RootPassword = cluster.Spec.Auth?.RootPasswordSecretRef is null ? null : applied.RootProblem is null;
        }, stop);

        var failure = userFailure ?? applied?.RootProblem ?? policyFailure;
        status.Problem = failure ?? obstacle;
        await _writer.WriteStatusAsync(cluster, "/status/access", before is null ? null : KubernetesJson.Serialize(before), status, stop);

        // Only a repeated failure is a warning, because each change of the leader can cause one.
        var severity = failure == before?.Problem ? EventType.Warning : EventType.Normal;
        if (failure is not null)
            await events.PublishAsync(cluster, "AccessFailed", failure, severity, stop);
        var report = applied is null ? AccessReport.NotApplied(userFailure ?? obstacle ?? "")
            : scope.PreparesUsers ? AccessReport.Prepared(applied.Problems)
            : AccessReport.Applied(applied.IsAuthEnabled, applied.Problems);
        return (report, failure);
    }

    private async Task ReportAsync<T>(T resource, RaftRoleStatus status, string previous, AccessReport report, CancellationToken stop)
        where T : IRaftResource
    {
        var problem = report.Update(resource, status, time.GetUtcNow().UtcDateTime);
        await _writer.WriteStatusAsync(resource, "/status", previous, status, stop);
        if (problem is not null)
            await events.PublishAsync(resource, problem.Reason, problem.Message, EventType.Warning, stop);
    }

    private void Log(RaftCluster cluster, AccessStep step) =>
        logger.LogInformation("Executed {Step} for {Namespace}/{Cluster}", step, cluster.Namespace(), cluster.Name());
}
