// SPDX-License-Identifier: Apache-2.0

using System.Net;
using k8s;
using k8s.Autorest;
using k8s.Models;
using KubeOps.KubernetesClient;
using Raft.Operator.Planning.Agents;

namespace Raft.Operator.Effects.Agents;

/// <summary>Writes the Jobs and Deployments of the agent. All methods are idempotent, so callers can plan from stale caches.</summary>
internal sealed class AgentWriter(IKubernetesClient kubernetes, TimeProvider time)
{
    private const string FieldManager = "raft-operator";

    /// <summary>Creates an object, unless one with this name exists.</summary>
    public async Task CreateAsync<T>(T target, CancellationToken cancellationToken)
        where T : IKubernetesObject<V1ObjectMeta>
    {
        try
        {
            await kubernetes.CreateAsync(target, cancellationToken).ConfigureAwait(false);
        }
        catch (HttpOperationException error) when (error.Response.StatusCode == HttpStatusCode.Conflict)
        {
        }
    }

    /// <summary>Creates or updates a Deployment. One whose pod Kubernetes has rejected is replaced.</summary>
    /// <exception cref="StepRejectedException">A Deployment with this name has another owner.</exception>
    public async Task ApplyAsync(V1Deployment deployment, CancellationToken cancellationToken)
    {
        var (name, @namespace) = (deployment.Name(), deployment.Namespace());
        var existing = await kubernetes.GetAsync<V1Deployment>(name, @namespace, cancellationToken).ConfigureAwait(false);
        if (existing is not null && existing.GetController()?.Uid != deployment.GetController().Uid && !IsRestored(existing, deployment))
            throw new StepRejectedException($"Deployment {name} already exists and has another owner");

        // Kubernetes does not update the message of a rejection while one follows another, so it could name an old cause forever.
        if (existing is not null && AgentDeploymentView.From(existing, []) is { StartProblem: not null } rejected
            && !rejected.IsCurrent(deployment, time.GetUtcNow()))
        {
            await DeleteAsync<V1Deployment>(@namespace, name, rejected.Uid, cancellationToken).ConfigureAwait(false);
            existing = null;
        }

        var fields = KubernetesJson.Serialize(deployment with { Metadata = deployment.Metadata with { Uid = existing?.Uid() } });
        await kubernetes.PatchAsync<V1Deployment>(
            ApplyPatch.Of(fields), name, @namespace, FieldManager, force: existing is not null,
            cancellationToken: cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Deletes an object and its dependents, unless it is gone or has another UID.</summary>
    public async Task DeleteAsync<T>(string @namespace, string name, string uid, CancellationToken cancellationToken)
        where T : IKubernetesObject<V1ObjectMeta>
    {
        var type = typeof(T).GetKubernetesTypeMetadata();
        // Without a propagation policy, the pods of a Job would continue to run.
        var options = new V1DeleteOptions { Preconditions = new V1Preconditions { Uid = uid }, PropagationPolicy = "Background" };
        try
        {
            await kubernetes.ApiClient.CustomObjects.DeleteNamespacedCustomObjectAsync(
                type.Group, type.ApiVersion, @namespace, type.PluralName, name, options, cancellationToken: cancellationToken)
                .ConfigureAwait(false);
        }
        catch (HttpOperationException error) when (error.Response.StatusCode is HttpStatusCode.NotFound or HttpStatusCode.Conflict)
        {
        }
    }

    /// <summary>Whether a Deployment was created for this resource, and has lost its owner in a restored namespace.</summary>
    private static bool IsRestored(V1Deployment existing, V1Deployment desired) => existing.OwnerReferences() is null or []
        && existing.GetAnnotation(AgentNames.OwnerAnnotation) == desired.GetAnnotation(AgentNames.OwnerAnnotation);
}
