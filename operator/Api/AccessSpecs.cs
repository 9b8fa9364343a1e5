// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using KubeOps.Abstractions.Entities.Attributes;

namespace Raft.Operator.Api;

public sealed class AuthSpec
{
    [Description("Whether users and roles limit access. It requires TLS. If unset, the operator neither enables nor disables this.")]
    public bool? Enabled { get; set; }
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

    [Description("Whether the operator has created the NetworkPolicy.")]
    public bool? NetworkPolicy { get; set; }

    [Description("Why spec.auth, spec.networkPolicy or the users have not been applied.")]
    public string? Problem { get; set; }
}
