// SPDX-License-Identifier: Apache-2.0

using System.Text.Json.Serialization;
using k8s.Models;
using KubeOps.Abstractions.Entities.Attributes;

namespace Raft.Operator.Api;

[KubernetesEntity(Group = RaftCluster.Group, ApiVersion = RaftCluster.Version, Kind = KindName, PluralName = Plural)]
[Description("A RaftRole is a set of permissions that RaftUsers can share.")]
[GenericAdditionalPrinterColumn(".spec.clusterRef.name", "Cluster", "string")]
[GenericAdditionalPrinterColumn(".status.conditions[?(@.type==\"Ready\")].status", "Ready", "string")]
[GenericAdditionalPrinterColumn(".status.conditions[?(@.type==\"Ready\")].message", "Message", "string")]
[JsonConverter(typeof(ResourceConverter<RaftRole, RaftRoleSpec, RaftRoleStatus>))]
public sealed class RaftRole : RaftResource<RaftRoleSpec, RaftRoleStatus>
{
    public const string KindName = "RaftRole";
    public const string Plural = "raftroles";

    public RaftRole()
    {
        ApiVersion = $"{RaftCluster.Group}/{RaftCluster.Version}";
        Kind = KindName;
    }
}

[Description("Desired permissions.")]
public class RaftRoleSpec
{
    [Description("RaftCluster to which this resource applies. Changing it ends the access to the previous cluster.")]
    [Required]
    public LocalReference ClusterRef { get; set; } = new();

    [Description("Name in the cluster. Default: the name of this resource. Only a RaftUser with an issued certificate adds a suffix.")]
    [Pattern("^[A-Za-z0-9][A-Za-z0-9_.@-]{0,63}$")]
    public string? Name { get; set; }

    [Description("Keys that can be accessed. Each entry has either a key or a prefix.")]
    [Items(maxItems: 1000)]
    public IList<PermissionSpec>? Permissions { get; set; }
}

[ValidationRule("has(self.key) != has(self.prefix)", message: "set exactly one of key and prefix")]
public sealed record PermissionSpec
{
    public const string Read = "Read";
    public const string Write = "Write";
    public const string ReadWrite = "ReadWrite";

    [Description("Read, Write or ReadWrite.")]
    [Required]
    [EnumValues(Read, Write, ReadWrite)]
    public string Access { get; set; } = Read;

    [Description("All keys that start with this text. An empty prefix selects all keys.")]
    public string? Prefix { get; set; }

    [Description("One key, or the first key of a range.")]
    public string? Key { get; set; }

    [Description("Exclusive end of the range that starts at the key.")]
    public string? RangeEnd { get; set; }
}

[Description("Observed state.")]
public class RaftRoleStatus
{
    [Description("Generation of the resource that this status describes.")]
    public long? ObservedGeneration { get; set; }

    [Description("The conditions Ready, Reconciling and Stalled.")]
    [XListType(XListType.Map)]
    [XListMapKeys("type")]
    public IList<ClusterCondition>? Conditions { get; set; }
}
