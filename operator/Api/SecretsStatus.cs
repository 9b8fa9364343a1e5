// SPDX-License-Identifier: Apache-2.0

using KubeOps.Abstractions.Entities.Attributes;

namespace Raft.Operator.Api;

/// <summary>The certificate Secrets that the operator has accepted.</summary>
public sealed record SecretsStatus
{
    [Description("Secret with the members' server certificate.")]
    public string? Server { get; set; }

    [Description("Secret with the members' peer certificate.")]
    public string? Peer { get; set; }

    [Description("Secret with the operator's client certificate.")]
    public string? Operator { get; set; }

    [Description("Whether the operator issues and renews these certificates.")]
    public bool? IssuedByOperator { get; set; }

    [Description("True while all members restart at once, because their previous certificates had expired.")]
    public bool? ReplacesExpired { get; set; }
}
