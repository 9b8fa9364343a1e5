// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Settings;

/// <summary>etcd's settings for traces.</summary>
internal sealed record TracingSettings
{
    public const int RateMax = 1_000_000;

    public bool IsEnabled { get; init; }

    /// <summary>The collector, which receives OTLP over gRPC.</summary>
    public Uri Address { get; init; } = new("http://localhost:4317");

    public string ServiceName { get; init; } = "";

    /// <summary>If empty, the member's name.</summary>
    public string InstanceId { get; init; } = "";

    /// <summary>The sampled calls per million, among those that have no trace yet.</summary>
    public int Rate { get; init; }

    public static IReadOnlyList<Setting> All { get; } =
    [
        Create(
            "enable-distributed-tracing", "false", "Send traces of sampled calls to an OpenTelemetry collector.",
            (t, v) => t with { IsEnabled = SettingValues.Flag(v) }),
        Create(
            "distributed-tracing-address", "localhost:4317", "The collector's address for OTLP over gRPC: HOST:PORT, or an https URL.",
            (t, v) => t with { Address = ParseAddress(v) }),
        Create("distributed-tracing-service-name", "etcd", "The service name in traces.", (t, v) => t with { ServiceName = v }),
        Create(
            "distributed-tracing-instance-id", "", "The service instance in traces. Default: the value of --name.",
            (t, v) => t with { InstanceId = v }),
        Create(
            "distributed-tracing-sampling-rate", "0",
            "Number of calls per million to sample. A call that is part of a trace follows its caller's decision.",
            (t, v) => t with { Rate = (int)SettingValues.Number(v, 0, RateMax) }),
    ];

    private static Setting Create(string name, string initial, string description, Func<TracingSettings, string, TracingSettings> apply) =>
        new(name, initial, description, (options, value) => options with { Tracing = apply(options.Tracing, value) })
        {
            Aliases = [$"experimental-{name}"],
        };

    /// <summary>Also accepts the forms of Go's gRPC client, in which a missing host is this machine.</summary>
    private static Uri ParseAddress(string text)
    {
        var target = text.Replace("dns:///", "", StringComparison.Ordinal);
        var url = target.Contains("://", StringComparison.Ordinal) ? target : $"http://{(target is [':', ..] ? "localhost" : "")}{target}";
        return SettingValues.Url(url);
    }
}
