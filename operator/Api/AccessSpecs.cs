// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using KubeOps.Abstractions.Entities.Attributes;

namespace Raft.Operator.Api;

[ValidationRule("has(self.enabled) || !has(self.rootPasswordSecretRef)", message: NeedsEnabled)]
public sealed class AuthSpec
{
    public const string NeedsEnabled = "spec.auth.rootPasswordSecretRef has no effect by itself; also set spec.auth.enabled to true";

    [Description(
        "Whether users and roles limit access. It requires spec.tls.enabled. If unset, the operator neither enables nor disables this.")]
    public bool? Enabled { get; set; }

    [Description("Password of the user root. Removing this field removes the password.")]
    public SecretKeyReference? RootPasswordSecretRef { get; set; }
}

public sealed class NetworkPolicySpec
{
    [Description("Whether a NetworkPolicy limits the peer port to the members, the operator and its agents.")]
    public bool? Enabled { get; set; }

    [Description("Further sources that can reach the client port, as in a NetworkPolicy. If unset, all sources can.")]
    public IList<V1NetworkPolicyPeer>? Clients { get; set; }

    [Description("Further sources that can reach the metrics port. If unset, all sources can.")]
    public IList<V1NetworkPolicyPeer>? Metrics { get; set; }
}

public sealed record AccessStatus
{
    [Description("Whether authentication is enabled.")]
    public bool? AuthEnabled { get; set; }

    [Description("Whether root has the password from spec.auth.rootPasswordSecretRef.")]
    public bool? RootPassword { get; set; }

    [Description("Whether the operator has created the NetworkPolicy.")]
    public bool? NetworkPolicy { get; set; }

    [Description("After a promotion, the users from the source that no RaftUser has replaced. They keep their access.")]
    public IList<string>? CopiedUsers { get; set; }

    [Description("After a promotion, the roles from the source that no RaftRole has replaced.")]
    public IList<string>? CopiedRoles { get; set; }

    [Description("Why spec.auth, spec.networkPolicy or the users have not been applied.")]
    public string? Problem { get; set; }
}
