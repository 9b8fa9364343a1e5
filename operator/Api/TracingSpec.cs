// SPDX-License-Identifier: Apache-2.0

using KubeOps.Abstractions.Entities.Attributes;

namespace Raft.Operator.Api;

/// <summary>The export of traces to an OpenTelemetry collector.</summary>
public sealed class TracingSpec
{
    [Description("The collector's address for OTLP over gRPC, such as collector.monitoring:4317, or an https URL with a port.")]
    [Pattern(@"^(https?://)?([A-Za-z0-9._-]+|\[[0-9A-Fa-f:]+\]):[0-9]{1,5}$")]
    [Required]
    public string Address { get; set; } = "";

    [Description("The service name in traces. Defaults to etcd.")]
    [Pattern("^[A-Za-z0-9][A-Za-z0-9._/-]*$")]
    public string? ServiceName { get; set; }

    [Description("Number of calls per million to sample. Defaults to 0. A call that is part of a trace follows its caller's decision.")]
    [RangeMinimum(0)]
    [RangeMaximum(1000000)]
    public int? SamplingRatePerMillion { get; set; }
}
