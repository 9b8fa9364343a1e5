// SPDX-License-Identifier: Apache-2.0

using KubeOps.Abstractions.Entities.Attributes;

namespace Raft.Operator.Api;

/// <summary>CPU and memory requests and limits for each member.</summary>
public sealed class ResourceRequirementsSpec
{
    [Description("Reserved resources, for example cpu: 500m, memory: 512Mi.")]
    public IDictionary<string, string>? Requests { get; set; }

    [Description("Maximum resources.")]
    public IDictionary<string, string>? Limits { get; set; }
}
