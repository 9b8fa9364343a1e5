// SPDX-License-Identifier: Apache-2.0

using KubeOps.Abstractions.Entities.Attributes;

namespace Raft.Operator.Api;

/// <summary>The latest failure to start an additional pod. Another spec or number of nodes causes the next attempt.</summary>
public sealed record WithdrawalStatus
{
    [Description("The pod and its problem.")]
    public string Cause { get; set; } = string.Empty;

    [Description("Time of the withdrawal.")]
    public DateTime? At { get; set; }

    [Description("Generation of the spec at that time.")]
    public long? Generation { get; set; }

    [Description("Number of nodes that could take a member at that time.")]
    public int Nodes { get; set; }
}
