// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;

namespace Raft.Operator.Planning.Objects;

/// <summary>
/// Builds a pod that mounts a new volume and exits. Many classes create a volume only for a pod. This one has neither the members' labels
/// nor their rules for spreading, so it fits on a member's node. Kubernetes deletes its PVC with it.
/// </summary>
internal static class VolumeTrialBuilder
{
    public static string NameOf(RaftCluster cluster) => $"{cluster.Name()}-volume-trial";

    public static V1Pod Build(RaftCluster cluster, V1PodTemplateSpec member, V1PersistentVolumeClaim claim, string approval)
    {
        var server = PodTemplateBuilder.FindServer(member)!;
        var small = new Dictionary<string, ResourceQuantity> { ["cpu"] = new("100m"), ["memory"] = new("128Mi") };
        var volume = new V1PersistentVolumeClaimTemplate
        {
            Metadata = new() { Labels = cluster.Spec.Storage.Labels, Annotations = cluster.Spec.Storage.Annotations },
            Spec = claim.Spec,
        };
        var annotations = new Dictionary<string, string> { [Labels.ApproveMove] = approval };
        return new()
        {
            Metadata = ObjectBuilder.Metadata(cluster, NameOf(cluster), annotations) with { Labels = cluster.Spec.PodLabels },
            Spec = member.Spec with
            {
                RestartPolicy = "Never",
                Affinity = new() { NodeAffinity = member.Spec.Affinity?.NodeAffinity },
                TopologySpreadConstraints = null,
                InitContainers = null,
                Volumes = [new() { Name = ClusterNames.ClaimTemplate, Ephemeral = new() { VolumeClaimTemplate = volume } }],
                Containers =
                [
                    new()
                    {
                        Name = server.Name,
                        Image = server.Image,
                        ImagePullPolicy = server.ImagePullPolicy,
                        Args = ["--version"],
                        SecurityContext = server.SecurityContext,
                        Resources = new() { Requests = small, Limits = small },
                        VolumeMounts = [new() { Name = ClusterNames.ClaimTemplate, MountPath = ServerFlags.VolumePath }],
                    },
                ],
            },
        };
    }
}
