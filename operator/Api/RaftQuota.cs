// SPDX-License-Identifier: Apache-2.0

using System.Text.Json.Serialization;
using k8s.Models;
using KubeOps.Abstractions.Entities.Attributes;

namespace Raft.Operator.Api;

[KubernetesEntity(Group = RaftCluster.Group, ApiVersion = RaftCluster.Version, Kind = KindName, PluralName = Plural)]
[Description("A RaftQuota limits the live keys under a prefix.")]
[GenericAdditionalPrinterColumn(".spec.clusterRef.name", "Cluster", "string")]
[GenericAdditionalPrinterColumn(".spec.prefix", "Prefix", "string")]
[GenericAdditionalPrinterColumn(".status.summary", "Used", "string")]
[GenericAdditionalPrinterColumn(".status.conditions[?(@.type==\"Ready\")].status", "Ready", "string")]
[GenericAdditionalPrinterColumn(".status.conditions[?(@.type==\"Ready\")].message", "Message", "string")]
[JsonConverter(typeof(ResourceConverter<RaftQuota, RaftQuotaSpec, RaftQuotaStatus>))]
public sealed class RaftQuota : RaftResource<RaftQuotaSpec, RaftQuotaStatus>
{
    public const string KindName = "RaftQuota";
    public const string Plural = "raftquotas";

    public RaftQuota()
    {
        ApiVersion = $"{RaftCluster.Group}/{RaftCluster.Version}";
        Kind = KindName;
    }
}

[Description("Desired limits.")]
public sealed class RaftQuotaSpec
{
    [Description("RaftCluster to which the quota applies.")]
    [Required]
    public LocalReference ClusterRef { get; set; } = new();

    [Description("The quota covers all keys that start with this text, whichever user writes them.")]
    [Required]
    public string Prefix { get; set; } = "";

    [Description("One or more of the limits bytes, keys and writeRate (bytes per second), as numbers or with a unit, such as 500Mi.")]
    [Required]
    [PreserveUnknownFields]
    [JsonConverter(typeof(ScalarMapConverter))]
    public IDictionary<string, string>? Hard { get; set; }
}

[Description("Observed state.")]
public sealed class RaftQuotaStatus : RaftRoleStatus
{
    [Description("The limits that the cluster enforces.")]
    public IDictionary<string, string>? Hard { get; set; }

    [Description("The live bytes, rounded, and keys. They are refreshed every 30 seconds.")]
    public IDictionary<string, string>? Used { get; set; }

    [Description("The use and the limits in one line.")]
    public string? Summary { get; set; }
}
