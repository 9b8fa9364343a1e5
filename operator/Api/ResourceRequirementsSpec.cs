// SPDX-License-Identifier: Apache-2.0

using System.Text.Json.Serialization;
using KubeOps.Abstractions.Entities.Attributes;

namespace Raft.Operator.Api;

/// <summary>CPU and memory requests and limits for each member.</summary>
public sealed class ResourceRequirementsSpec
{
    [Description("Resource requests, for example cpu: 500m, memory: 512Mi.")]
    [PreserveUnknownFields]
    [JsonConverter(typeof(ScalarMapConverter))]
    public IDictionary<string, string>? Requests { get; set; }

    [Description("Resource limits, for example memory: 1Gi.")]
    [PreserveUnknownFields]
    [JsonConverter(typeof(ScalarMapConverter))]
    public IDictionary<string, string>? Limits { get; set; }
}
