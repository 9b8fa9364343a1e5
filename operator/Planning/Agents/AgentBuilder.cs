// SPDX-License-Identifier: Apache-2.0

using k8s;
using k8s.Models;
using KubeOps.Abstractions.Entities;
using Raft.AgentApi;
using Raft.Operator.Api;
using Raft.Operator.Planning.Objects;

namespace Raft.Operator.Planning.Agents;

/// <summary>Builds the Jobs and Deployments of the agent. Their pods comply with the <c>restricted</c> Pod Security Standard.</summary>
internal static class AgentBuilder
{
    /// <summary>The <see cref="AgentTask.StatusUrl"/> of a task whose progress the operator reads.</summary>
    public static readonly string StatusUrl = $"http://*:{AgentProtocol.StatusPort}";

    /// <summary>Time after which Kubernetes evicts an agent from a lost node. The default is five minutes.</summary>
    private const int LostNodeSeconds = 30;

    private static readonly string[] LostNodeTaints = ["node.kubernetes.io/unreachable", "node.kubernetes.io/not-ready"];

    private static readonly ResourceRequirementsSpec DefaultResources = new()
    {
        Requests = new Dictionary<string, string> { ["cpu"] = "50m", ["memory"] = "128Mi" },
    };

    /// <summary>Builds a Job that makes one attempt. The operator decides whether to retry.</summary>
    public static V1Job Job(AgentWorkload workload, AgentImage image)
    {
        var template = Template(workload, image, restartPolicy: "Never");
        var metadata = Metadata(workload, template);
        metadata.Labels[AgentNames.NoBackupLabel] = template.Metadata.Labels[AgentNames.NoBackupLabel] = "true";
        return new V1Job
        {
            ApiVersion = "batch/v1",
            Kind = V1Job.KubeKind,
            Metadata = metadata,
            Spec = new V1JobSpec { BackoffLimit = 0, ActiveDeadlineSeconds = (long?)workload.Deadline?.TotalSeconds, Template = template },
        };
    }

    /// <summary>Builds a Job that has the name of an existing one, and the limits that this one has shown to be necessary.</summary>
    public static V1Job Job(AgentWorkload workload, AgentImage image, AgentJobView? existing) =>
        AgentLimits.Fit(workload, existing, fitted => Job(fitted, image));

    /// <summary>Builds a Deployment with one replica, which serves its status.</summary>
    public static V1Deployment Deployment(AgentWorkload workload, AgentImage image, AgentDeploymentView? existing) =>
        AgentLimits.Fit(workload, existing, fitted => Deployment(fitted, image));

    private static V1Deployment Deployment(AgentWorkload workload, AgentImage image)
    {
        var template = Template(workload with { Work = workload.Work with { StatusUrl = StatusUrl } }, image, restartPolicy: "Always");
        return new V1Deployment
        {
            ApiVersion = "apps/v1",
            Kind = V1Deployment.KubeKind,
            Metadata = Metadata(workload, template),
            Spec = new V1DeploymentSpec
            {
                Replicas = 1,
                RevisionHistoryLimit = 0,
                Strategy = new V1DeploymentStrategy { Type = "Recreate" },
                Selector = new V1LabelSelector { MatchLabels = LabelsOf(workload) },
                Template = template,
            },
        };
    }

    private static V1ObjectMeta Metadata(AgentWorkload workload, V1PodTemplateSpec template) => new()
    {
        Name = workload.Name,
        NamespaceProperty = workload.Owner.Namespace(),
        Labels = LabelsOf(workload),
        Annotations = new Dictionary<string, string>
        {
            [AgentNames.OwnerAnnotation] = AgentNames.OwnerKey(workload.Owner),
            [AgentNames.ResourcesAnnotation] = workload.ResourcesField,
            [Labels.TemplateHash] = TemplateHash.Of(template)!,
        },
        OwnerReferences = [workload.Owner.MakeOwnerReference() with { Controller = true }],
    };

    private static Dictionary<string, string> LabelsOf(AgentWorkload workload) => new()
    {
        ["app.kubernetes.io/name"] = "raft-agent",
        ["app.kubernetes.io/managed-by"] = "raft-operator",
        [AgentNames.WorkloadLabel] = workload.Name,
    };

    private static V1PodTemplateSpec Template(AgentWorkload workload, AgentImage image, string restartPolicy)
    {
        var (labels, annotations) = (LabelsOf(workload), new Dictionary<string, string>());
        AgentPodSpec?[] given = [workload.Pod, workload.Destination?.Spec.Pod];
        foreach (var claim in AgentMounts.Claims(workload))
            labels[AgentNames.ClaimLabel(claim)] = "mounted";
        foreach (var (key, value) in given.SelectMany(pod => pod?.Labels?.ToList() ?? []))
            labels.TryAdd(key, value);
        labels.Remove(Labels.Cluster);
        foreach (var (key, value) in given.SelectMany(pod => pod?.Annotations?.ToList() ?? []))
            annotations.TryAdd(key, value);
        annotations[AgentNames.OwnerAnnotation] = AgentNames.OwnerKey(workload.Owner);

        var template = new V1PodTemplateSpec
        {
            Metadata = new V1ObjectMeta { Labels = labels, Annotations = annotations },
            Spec = PodSpec(workload, image) with { RestartPolicy = restartPolicy },
        };
        annotations[Labels.TemplateHash] = AgentNames.Hash(KubernetesJson.Serialize(template));
        return template;
    }

    private static V1PodSpec PodSpec(AgentWorkload workload, AgentImage image)
    {
        var (settings, cluster) = (workload.Pod, workload.Cluster?.Spec);
        // All pods of a store need the same user and group IDs, because they share the files on its volume.
        return new V1PodSpec
        {
            ServiceAccountName = (workload.StoreSpecs.FirstOrDefault(AgentMounts.UsesCloudIdentity) ?? workload.Store?.Spec)
                ?.ServiceAccountName,
            // The agent never calls the Kubernetes API. Cloud identities use tokens that admission webhooks mount.
            AutomountServiceAccountToken = false,
            EnableServiceLinks = false,
            ImagePullSecrets = settings?.ImagePullSecrets ?? cluster?.ImagePullSecrets,
            Affinity = ClaimAffinity(workload),
            NodeSelector = settings?.NodeSelector,
            Tolerations =
            [
                .. settings?.Tolerations ?? cluster?.Placement?.Tolerations ?? [],
                .. LostNodeTaints.Select(key =>
                    new V1Toleration { Key = key, OperatorProperty = "Exists", Effect = "NoExecute", TolerationSeconds = LostNodeSeconds }),
            ],
            SecurityContext = PodTemplateBuilder.SecurityContext(workload.Ids ?? SecurityContextSpec.Default),
            Containers = [Container(workload, image)],
            Volumes = [.. AgentMounts.Volumes(workload).Select(mount => mount.Volume)],
        };
    }

    /// <summary>
    /// Prefers the node on which another agent has mounted the same PVC, because a ReadWriteOnce volume can be attached to only one node.
    /// </summary>
    private static V1Affinity? ClaimAffinity(AgentWorkload workload)
    {
        var terms = AgentMounts.Claims(workload).Select(claim => new V1WeightedPodAffinityTerm
        {
            Weight = 100,
            PodAffinityTerm = new V1PodAffinityTerm
            {
                TopologyKey = "kubernetes.io/hostname",
                LabelSelector = new() { MatchExpressions = [new() { Key = AgentNames.ClaimLabel(claim), OperatorProperty = "Exists" }] },
            },
        }).ToList();
        return terms is [] ? null : new V1Affinity { PodAffinity = new() { PreferredDuringSchedulingIgnoredDuringExecution = terms } };
    }

    private static V1Container Container(AgentWorkload workload, AgentImage image)
    {
        // The kubelet expands $(NAME) and $$ in environment variables. Escape the dollar sign in the JSON to prevent this.
        var task = AgentProtocol.Encode(workload.Work).Replace("$", @"\u0024", StringComparison.Ordinal);
        var resources = workload.Capacity?.Resources ?? workload.Pod?.Resources ?? DefaultResources;
        var ownNamespace = new V1ObjectFieldSelector { ApiVersion = "v1", FieldPath = "metadata.namespace" };

        // Kubernetes publishes this ConfigMap in every namespace.
        var siteAuthority = new V1ConfigMapKeySelector { Name = "kube-root-ca.crt", Key = "ca.crt", Optional = true };
        return new V1Container
        {
            Name = AgentNames.Container,
            Image = image.Reference,
            ImagePullPolicy = image.PullPolicy,
            Env =
            [
                new() { Name = AgentProtocol.TaskVariable, Value = task },
                new() { Name = AgentProtocol.HomeVariable, Value = workload.Owner.Namespace() },
                new() { Name = AgentProtocol.NamespaceVariable, ValueFrom = new() { FieldRef = ownNamespace } },
                new() { Name = AgentProtocol.ExpiryVariable, Value = $"{workload.Expiry?.ToUnixTimeSeconds()}" },
                new() { Name = AgentProtocol.SiteVariable, ValueFrom = new() { ConfigMapKeyRef = siteAuthority } },
            ],
            Ports = workload.Work.StatusUrl is null
                ? null
                : [new V1ContainerPort { Name = "status", ContainerPort = AgentProtocol.StatusPort, Protocol = "TCP" }],
            Resources = PodTemplateBuilder.Resources(workload.NeedsLimits ? workload.Limits.AddTo(resources) : resources),
            SecurityContext = PodTemplateBuilder.ContainerSecurityContext(),
            VolumeMounts =
                [.. AgentMounts.Volumes(workload).Select(mount => new V1VolumeMount { Name = mount.Volume.Name, MountPath = mount.Path })],
        };
    }
}
