// SPDX-License-Identifier: Apache-2.0

using System.Text.Json.Serialization;
using KubeOps.Abstractions.Entities.Attributes;

namespace Raft.Operator.Api;

/// <summary>Server settings. Unset fields use the server defaults.</summary>
[ValidationRule(
    "(has(self.electionTimeoutMilliseconds) ? self.electionTimeoutMilliseconds : 1000) >= 5 * (has(self.heartbeatIntervalMilliseconds) ? "
    + "self.heartbeatIntervalMilliseconds : 100)",
    message: "electionTimeoutMilliseconds must be at least five times heartbeatIntervalMilliseconds")]
public sealed class ServerOptionsSpec
{
    /// <summary>The server's default for <see cref="HeartbeatIntervalMilliseconds"/>.</summary>
    public const int DefaultHeartbeatIntervalMilliseconds = 100;

    /// <summary>The server's default for <see cref="ElectionTimeoutMilliseconds"/>.</summary>
    public const int DefaultElectionTimeoutMilliseconds = 1000;

    [Description("Interval between leader heartbeats, in milliseconds.")]
    [RangeMinimum(10)]
    [RangeMaximum(10000)]
    public int? HeartbeatIntervalMilliseconds { get; set; }

    [Description(
        "Time without a heartbeat after which a member starts an election, in milliseconds. It must be at least five heartbeat intervals.")]
    [RangeMinimum(50)]
    [RangeMaximum(50000)]
    public int? ElectionTimeoutMilliseconds { get; set; }

    [Description("Number of applied entries after which the store is flushed and the log compacted. Large entries trigger this sooner.")]
    [RangeMinimum(1)]
    public long? SnapshotCount { get; set; }

    [Description("Maximum size of the store in bytes. Above this size, the cluster rejects writes that add data.")]
    [RangeMinimum(1048576)]
    public long? QuotaBackendBytes { get; set; }

    [Description("Minimum log level: debug, info, warn or error.")]
    [EnumValues("debug", "info", "warn", "error")]
    public string? LogLevel { get; set; }

    [Description("Additional server flags, keyed by name without the leading dashes. Flags set by the operator cannot be overridden.")]
    [PreserveUnknownFields]
    [JsonConverter(typeof(ScalarMapConverter))]
    public IDictionary<string, string>? ExtraFlags { get; set; }
}
