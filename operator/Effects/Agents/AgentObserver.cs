// SPDX-License-Identifier: Apache-2.0

using k8s;
using k8s.Models;
using KubeOps.KubernetesClient;
using Raft.Operator.Extensions.Caching;
using Raft.Operator.Planning.Agents;

namespace Raft.Operator.Effects.Agents;

/// <summary>Reads the Jobs and Deployments of the agent. The caches that it needs exist only if backups are enabled.</summary>
internal sealed class AgentObserver(IKubernetesClient kubernetes, IEnumerable<IInformer> informers, TimeProvider time)
{
    private static readonly TimeSpan PodCreationTime = TimeSpan.FromSeconds(2);

    /// <summary>Returns a Job, which may have another owner. Returns null only if the API server confirms that it does not exist.</summary>
    public async Task<AgentJobView?> FindJobAsync(IKubernetesObject<V1ObjectMeta> owner, string name, CancellationToken cancellationToken)
    {
        if (await GetAsync<V1Job>(owner, name, cancellationToken).ConfigureAwait(false) is not { } job)
            return null;
        var pod = AgentJobView.SelectPod(job, List<AgentPod>(owner));
        if (pod is null && job.Status?.Conditions is { Count: > 0 })
        {
            // Query the API server before treating the result as lost, because the pod cache can lag behind the Job cache.
            pod = AgentJobView.SelectPod(job, await kubernetes.ListAsync<AgentPod>(
                owner.Namespace(), $"{AgentNames.WorkloadLabel}={name}", cancellationToken: cancellationToken).ConfigureAwait(false));
        }

        var isNodeLost = pod is { Spec.NodeName: { } node } && pod.FindContainer()?.State?.Terminated is null
            && await NodeReadiness.IsLostAsync(kubernetes.ApiClient, node, cancellationToken).ConfigureAwait(false) == true;
        var view = AgentJobView.From(job, pod, isNodeLost, time.GetUtcNow());

        // Only an event says why the Job's controller cannot create the pod.
        return pod is null && view.Failure is null && time.GetUtcNow() - view.CreatedAt >= PodCreationTime
            && await WarningEvents.FindLatestAsync(kubernetes.ApiClient, job.Namespace(), job.Uid(), cancellationToken)
                .ConfigureAwait(false) is { } warning
                ? view with { StartProblem = AgentProblem.OfRejection(job, $"Job {name} has no pod: {warning}") }
                : view;
    }

    /// <summary>Returns a Deployment, which may have another owner, or null if the API server confirms that it does not exist.</summary>
    public async Task<AgentDeploymentView?> FindDeploymentAsync(
        IKubernetesObject<V1ObjectMeta> owner, string name, CancellationToken cancellationToken) =>
        await GetAsync<V1Deployment>(owner, name, cancellationToken).ConfigureAwait(false) is { } deployment
            ? AgentDeploymentView.From(deployment, List<AgentPod>(owner))
            : null;

    /// <summary>Returns an owner's Jobs from the cache. Makes no API request, and therefore does not detect lost nodes.</summary>
    public IEnumerable<AgentJobView> ListJobs(IKubernetesObject<V1ObjectMeta> owner) =>
        from job in List<V1Job>(owner)
        where job.GetController()?.Uid == owner.Uid()
        select AgentJobView.From(job, AgentJobView.SelectPod(job, List<AgentPod>(owner)), isNodeLost: false, time.GetUtcNow());

    /// <summary>Returns an owner's Deployments from the cache, without an API request.</summary>
    public IEnumerable<AgentDeploymentView> ListDeployments(IKubernetesObject<V1ObjectMeta> owner) =>
        from deployment in List<V1Deployment>(owner)
        where deployment.GetController()?.Uid == owner.Uid()
        select AgentDeploymentView.From(deployment, List<AgentPod>(owner));

    private async Task<T?> GetAsync<T>(IKubernetesObject<V1ObjectMeta> owner, string name, CancellationToken cancellationToken)
        where T : IKubernetesObject<V1ObjectMeta> =>
        List<T>(owner).FirstOrDefault(workload => workload.Name() == name)
        ?? await kubernetes.GetAsync<T>(name, owner.Namespace(), cancellationToken).ConfigureAwait(false);

    private IEnumerable<T> List<T>(IKubernetesObject<V1ObjectMeta> owner)
        where T : IKubernetesObject<V1ObjectMeta> =>
        informers.OfType<Informer<T>>().SelectMany(each => each.Cache.List(new ObjectKey(owner.Namespace(), AgentNames.OwnerKey(owner))));
}
