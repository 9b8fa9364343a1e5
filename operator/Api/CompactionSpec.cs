// SPDX-License-Identifier: Apache-2.0

using KubeOps.Abstractions.Entities.Attributes;

namespace Raft.Operator.Api;

/// <summary>How much history the members keep.</summary>
[ValidationRule(
    "(has(self.retention) ? 1 : 0) + (has(self.revisions) ? 1 : 0) + (has(self.keepAll) && self.keepAll ? 1 : 0) == 1",
    message: "set exactly one of retention, revisions and keepAll")]
public sealed class CompactionSpec
{
    [Description("How long to keep history, for example 7d, 72h or 1h30m. A store that nears its quota keeps less.")]
    [Pattern("^([1-9][0-9]{0,3}d|[1-9][0-9]{0,4}[hms]([0-9]{1,2}[ms]){0,2})$")]
    public string? Retention { get; set; }

    [Description("Number of revisions to keep. A store that nears its quota keeps fewer.")]
    [RangeMinimum(1)]
    public long? Revisions { get; set; }

    [Description("Whether to keep all history until a client compacts it, even if the store then reaches its quota and rejects writes.")]
    public bool? KeepAll { get; set; }
}
