// SPDX-License-Identifier: Apache-2.0

using System.Text.Json.Serialization;
using k8s.Models;
using KubeOps.Abstractions.Entities;
using KubeOps.Abstractions.Entities.Attributes;

namespace Raft.Operator.Api;

/// <summary>A cluster of datastore members that the operator manages.</summary>
[KubernetesEntity(Group = Group, ApiVersion = Version, Kind = KindName, PluralName = Plural)]
[KubernetesEntityShortNames("raft")]
[Description(
    "A RaftCluster is a replicated key-value store with the etcd v3 API. The operator creates its members, updates them and "
    + "replaces them when they fail.")]
[ScaleSubresource(".spec.replicas", ".status.replicas", ".status.selector")]
[GenericAdditionalPrinterColumn(".status.readyReplicas", "Ready", "integer", Description = "Number of healthy voting members.")]
[GenericAdditionalPrinterColumn(".spec.replicas", "Desired", "integer", Description = "Desired number of members.")]
[GenericAdditionalPrinterColumn(".status.summary", "Phase", "string", Description = "Current activity, or why the cluster waits.")]
[GenericAdditionalPrinterColumn(".status.leader", "Leader", "string", Description = "Name of the leader.")]
[GenericAdditionalPrinterColumn(".status.currentVersion", "Version", "string", Description = "Version of the members.")]
[GenericAdditionalPrinterColumn(
    ".status.conditions[?(@.type==\"Available\")].status", "Available", "string", Description = "Whether the cluster accepts writes.")]
[GenericAdditionalPrinterColumn(".status.faultTolerance", "Tolerates", "integer", Description = "Number of members that can fail.")]
[GenericAdditionalPrinterColumn(".status.backup.lastVerifiedAt", "Verified", "date", Description = "Age of the last verified backup.")]
[GenericAdditionalPrinterColumn(".metadata.creationTimestamp", "Age", "date")]
[GenericAdditionalPrinterColumn(
    ".status.conditions[?(@.type==\"Progressing\")].message", "Doing", "string", Priority = PrinterColumnPriority.WideView,
    Description = "Current step of the operator.")]
[GenericAdditionalPrinterColumn(".status.clusterId", "Cluster Id", "string", Priority = PrinterColumnPriority.WideView)]
[ValidationRule(
    "size(self.metadata.name) <= 40",
    message: "metadata.name must have at most 40 characters, because the names of pods and labels contain it")]
[JsonConverter(typeof(ResourceConverter<RaftCluster, RaftClusterSpec, RaftClusterStatus>))]
public sealed class RaftCluster : RaftResource<RaftClusterSpec, RaftClusterStatus>
{
    public const string Group = "raft.io";
    public const string Version = "v1alpha1";
    public const string KindName = "RaftCluster";
    public const string Plural = "raftclusters";

    /// <summary>Creates a resource with <c>apiVersion</c> and <c>kind</c> already set.</summary>
    public RaftCluster()
    {
        ApiVersion = $"{Group}/{Version}";
        Kind = KindName;
    }
}
