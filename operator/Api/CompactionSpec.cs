// SPDX-License-Identifier: Apache-2.0

using KubeOps.Abstractions.Entities.Attributes;

namespace Raft.Operator.Api;

/// <summary>How much history the members keep.</summary>
[ValidationRule("has(self.retention) != has(self.revisions)", message: "set exactly one of retention and revisions")]
public sealed class CompactionSpec
{
    [Description("How long to keep history, for example 7d, 72h or 1h30m.")]
    [Pattern("^([1-9][0-9]{0,3}d|[1-9][0-9]{0,4}[hms]([0-9]{1,2}[ms]){0,2})$")]
    public string? Retention { get; set; }

    [Description("Number of revisions to keep.")]
    [RangeMinimum(1)]
    public long? Revisions { get; set; }
}
