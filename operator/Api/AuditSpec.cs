// SPDX-License-Identifier: Apache-2.0

using KubeOps.Abstractions.Entities.Attributes;

namespace Raft.Operator.Api;

/// <summary>The audit log, which each member writes to its container's log.</summary>
public sealed class AuditSpec
{
    [Description("The calls to log: administration (and denials), writes (also all writes) or all.")]
    [EnumValues("administration", "writes", "all")]
    [Required]
    public string Level { get; set; } = "";
}
