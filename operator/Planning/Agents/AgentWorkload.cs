// SPDX-License-Identifier: Apache-2.0

using k8s;
using k8s.Models;
using Raft.AgentApi;
using Raft.Operator.Api;

namespace Raft.Operator.Planning.Agents;

/// <param name="Reference">The image with its tag.</param>
internal sealed record AgentImage(string Reference, string PullPolicy = "IfNotPresent");

/// <summary>Describes a Job or Deployment that runs the agent.</summary>
/// <param name="Owner">The resource that is reconciled when the workload changes. Deleting it also deletes the workload.</param>
/// <param name="Name">A DNS label; see <see cref="AgentNames.Join"/>.</param>
/// <param name="Work">The task. Its paths must come from <see cref="AgentMounts"/>.</param>
internal sealed record AgentWorkload(IKubernetesObject<V1ObjectMeta> Owner, string Name, AgentTask Work)
{
    /// <summary>
    /// The cluster that provides the default pull secrets and tolerations. Workloads without a store also use its user IDs.
    /// </summary>
    public RaftCluster? Cluster { get; init; }

    /// <summary>The store whose Secrets and volume are mounted, and whose pod settings apply.</summary>
    public RaftBackupStore? Store { get; init; }

    /// <summary>A second store, which contributes its Secrets, volume, labels, annotations and cloud identity.</summary>
    public RaftBackupStore? Destination { get; init; }

    public IEnumerable<RaftBackupStoreSpec> StoreSpecs => new[] { Store?.Spec, Destination?.Spec }.OfType<RaftBackupStoreSpec>();

    /// <summary>Additional Secrets, each of which is mounted at <see cref="AgentMounts.Secret"/>.</summary>
    public IReadOnlyList<string> Secrets { get; init; } = [];

    /// <summary>Whether the pod starts even if some of <see cref="Secrets"/> are missing.</summary>
    public bool HasOptionalSecrets { get; init; }

    /// <summary>The pod settings of the store or, without one, of the cluster.</summary>
    public AgentPodSpec? Pod => Store is null ? Cluster?.Spec.AgentPod : Store.Spec.Pod;

    /// <summary>The user and group IDs, or null for the default ones.</summary>
    public SecurityContextSpec? Ids => Pod?.SecurityContext ?? (Store is null ? Cluster?.Spec.SecurityContext : null);

    /// <summary>Overrides the resources and limits the size of <see cref="AgentMounts.Scratch"/>.</summary>
    public VerificationPodSpec? Capacity { get; init; }

    /// <summary>Whether the pod gets those of <see cref="Limits"/> that its resources lack.</summary>
    public bool NeedsLimits { get; init; }

    public AgentLimits Limits { get; init; } = AgentLimits.Default;

    /// <summary>The field in which the user can change the pod's resources.</summary>
    public string ResourcesField => (Owner, Capacity?.Resources, Store) switch
    {
        (RaftRollback, _, _) => "spec.pod.resources",
        (_, not null, _) => "spec.verification.resources",
        (_, _, { } store) => $"spec.pod.resources of RaftBackupStore {store.Name()}",
        _ => "spec.agentPod.resources",
    };

    /// <summary>Time after which Kubernetes stops a Job, even while the operator is down.</summary>
    public TimeSpan? Deadline { get; init; }

    /// <summary>Time after which the agent refuses to begin. Unlike the deadline, it does not start again for a copy of the Job.</summary>
    public DateTimeOffset? Expiry { get; init; }
}
