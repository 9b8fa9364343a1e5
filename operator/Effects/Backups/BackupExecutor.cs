// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using System.Text.Json;
using k8s;
using k8s.Models;
using KubeOps.KubernetesClient;
using Raft.Operator.Api;
using Raft.Operator.Effects.Agents;
using Raft.Operator.Extensions.Reconciliation;
using Raft.Operator.Planning.Backups;

namespace Raft.Operator.Effects.Backups;

/// <summary>Writes the status and executes the step of a <see cref="BackupPlan{TStatus}"/>.</summary>
internal sealed class BackupExecutor(IKubernetesClient kubernetes, AgentWriter writer)
{
    /// <summary>Replaces the status and returns the updated resource. Fails with a conflict if the resource has changed.</summary>
    public async Task<T> WriteStatusAsync<T, TStatus>(T resource, TStatus status, CancellationToken cancellationToken)
        where T : IKubernetesObject<V1ObjectMeta>, IStatus<TStatus>
        where TStatus : JobOwnerStatus
    {
        var json = KubernetesJson.Serialize((object)status);
        if (json == KubernetesJson.Serialize((object)resource.Status))
            return resource;
        var patch = $$"""
            [
              {"op": "replace", "path": "/metadata/resourceVersion", "value": "{{resource.ResourceVersion()}}"},
              {"op": "add", "path": "/status", "value": {{json}} }
            ]
            """;
        var type = typeof(T).GetKubernetesTypeMetadata();
        return await kubernetes.ApiClient.CustomObjects.PatchNamespacedCustomObjectStatusAsync<T>(
            new V1Patch(patch, V1Patch.PatchType.JsonPatch), type.Group, type.ApiVersion, resource.Namespace(), type.PluralName,
            resource.Name(), fieldManager: "raft-operator-status", cancellationToken: cancellationToken).ConfigureAwait(false);
    }

    public Task ExecuteAsync<T>(T resource, BackupStep step, CancellationToken cancellationToken)
        where T : IKubernetesObject<V1ObjectMeta>
    {
        var @namespace = resource.Namespace();
        return step switch
        {
            BackupStep.CreateJob(var job) => writer.CreateAsync(job, cancellationToken),
            BackupStep.DeleteJob(var name, var uid) => writer.DeleteAsync<V1Job>(@namespace, name, uid, cancellationToken),
            BackupStep.ApplyArchiver(var deployment) => writer.ApplyAsync(deployment, cancellationToken),
            BackupStep.DeleteArchiver(var name, var uid) => writer.DeleteAsync<V1Deployment>(@namespace, name, uid, cancellationToken),
            BackupStep.CreateBackup(var backup) => writer.CreateAsync(backup, cancellationToken),
            BackupStep.DeleteBackup(var name, var uid) => writer.DeleteAsync<RaftBackup>(@namespace, name, uid, cancellationToken),
            BackupStep.RequestVerification(var name, var request) => AnnotateAsync<RaftBackup>(name, BackupAnnotations.Verify, request),
            BackupStep.RecordResult(var value) =>
                AnnotationPatch.SetAsync(kubernetes, resource, BackupAnnotations.Result, value, cancellationToken),
            BackupStep.RequestProbe(var name, var request) => AnnotateAsync<RaftBackupStore>(name, BackupAnnotations.Probe, request),
            BackupStep.AddFinalizer(var name) => FinalizerPatch.AttachAsync(kubernetes, resource, name, cancellationToken),
            BackupStep.RemoveFinalizer(var name) => FinalizerPatch.DetachAsync(kubernetes, resource, name, cancellationToken),
            _ => throw new UnreachableException($"unknown step {step.GetType().Name}"),
        };

        Task<TTarget> AnnotateAsync<TTarget>(string name, string key, string value)
            where TTarget : IKubernetesObject<V1ObjectMeta>
        {
            var patch = JsonSerializer.Serialize(new { metadata = new { annotations = new Dictionary<string, string> { [key] = value } } });
            return kubernetes.PatchAsync<TTarget>(
                new V1Patch(patch, V1Patch.PatchType.MergePatch), name, @namespace, cancellationToken: cancellationToken);
        }
    }
}
