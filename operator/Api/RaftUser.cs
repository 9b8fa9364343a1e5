// SPDX-License-Identifier: Apache-2.0

using System.Text.Json.Serialization;
using k8s.Models;
using KubeOps.Abstractions.Entities.Attributes;

namespace Raft.Operator.Api;

[KubernetesEntity(Group = RaftCluster.Group, ApiVersion = RaftCluster.Version, Kind = KindName, PluralName = Plural)]
[Description("A RaftUser gives an application access to a RaftCluster, through a Secret that the operator renews.")]
[GenericAdditionalPrinterColumn(".spec.clusterRef.name", "Cluster", "string")]
[GenericAdditionalPrinterColumn(".status.binding.name", "Secret", "string")]
[GenericAdditionalPrinterColumn(".status.conditions[?(@.type==\"Ready\")].status", "Ready", "string")]
[GenericAdditionalPrinterColumn(".status.conditions[?(@.type==\"Ready\")].message", "Message", "string")]
[JsonConverter(typeof(ResourceConverter<RaftUser, RaftUserSpec, RaftUserStatus>))]
public sealed class RaftUser : RaftResource<RaftUserSpec, RaftUserStatus>
{
    public const string KindName = "RaftUser";
    public const string Plural = "raftusers";

    public RaftUser()
    {
        ApiVersion = $"{RaftCluster.Group}/{RaftCluster.Version}";
        Kind = KindName;
    }
}

[Description("Desired credentials and permissions.")]
public sealed class RaftUserSpec : RaftRoleSpec
{
    public const string Certificate = "Certificate";
    public const string Password = "Password";

    [Description("Roles of the user, in addition to its own permissions. The role root permits everything.")]
    [Items(maxItems: 100)]
    public IList<string>? Roles { get; set; }

    [Description("How the user proves its identity: Certificate or Password. Default: Password with passwordSecretRef, else Certificate.")]
    [EnumValues(Certificate, Password)]
    public string? Authentication { get; set; }

    [Description("Password of the user. If unset, the operator generates one.")]
    public SecretKeyReference? PasswordSecretRef { get; set; }

    [Description("Secret that receives the endpoints and credentials. Default: the name of this resource, followed by -credentials.")]
    [Length(maxLength: 253)]
    [Pattern(LocalReference.NamePattern)]
    public string? SecretName { get; set; }

    [Description("Additions to the Secret.")]
    public UserSecretSpec? Secret { get; set; }
}

public sealed class UserSecretSpec
{
    [Description("Additional keys, each with the standard key whose value it gets. Example: etcd-client.crt: tls.crt.")]
    public IDictionary<string, string>? Keys { get; set; }

    [Description("Additional labels of the Secret.")]
    public IDictionary<string, string>? Labels { get; set; }

    [Description("Additional annotations of the Secret.")]
    public IDictionary<string, string>? Annotations { get; set; }
}

[Description("Observed state.")]
public sealed class RaftUserStatus : RaftRoleStatus
{
    [Description("Secret with the credentials, as the Service Binding specification defines it.")]
    public LocalReference? Binding { get; set; }

    [Description("Suffix that distinguishes this user from earlier ones with its name. It survives a restore of the namespace.")]
    public string? Identity { get; set; }
}
