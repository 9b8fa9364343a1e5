// SPDX-License-Identifier: Apache-2.0

using System.Text.Json;
using System.Text.Json.Serialization;

namespace Raft.AgentApi;

/// <summary>Defines how the operator and the agent exchange tasks, status and results.</summary>
public static class AgentProtocol
{
    /// <summary>The environment variable that contains the encoded <see cref="AgentTask"/>.</summary>
    public const string TaskVariable = "RAFT_AGENT_TASK";

    /// <summary>The variables with the namespace for which the agent was created, and with the one in which it runs.</summary>
    public const string HomeVariable = "RAFT_AGENT_HOME_NAMESPACE", NamespaceVariable = "RAFT_AGENT_NAMESPACE";

    /// <summary>The variable with the Unix time in seconds after which a Job must not begin its task.</summary>
    public const string ExpiryVariable = "RAFT_AGENT_EXPIRY";

    /// <summary>The variable with the certificates of the API server's CA, which tell one Kubernetes cluster from another.</summary>
    public const string SiteVariable = "RAFT_AGENT_SITE_CA";

    public const int StatusPort = 8080;

    public const string StatusPath = "/status";

    /// <summary>Maximum size of an encoded result, in bytes. Kubernetes truncates termination messages that exceed this size.</summary>
    public const int ResultBytesMax = 4096;

    private static readonly JsonSerializerOptions Options = new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        RespectNullableAnnotations = true,
        AllowOutOfOrderMetadataProperties = true,
        Converters = { new JsonStringEnumConverter() },
    };

    public static string Encode(AgentTask task) => JsonSerializer.Serialize(task, Options);

    public static string Encode(AgentStatus status) => JsonSerializer.Serialize(status, Options);

    /// <summary>Encodes a result, and shortens the failure message if the result would exceed <see cref="ResultBytesMax"/>.</summary>
    public static string Encode(AgentResult result)
    {
        // The serializer escapes all characters outside ASCII, so the length equals the size in bytes.
        var json = JsonSerializer.Serialize(result, Options);
        if (json.Length > ResultBytesMax && result.Contents is { Clusters.Count: > 0 } contents)
            return Encode(result with { Contents = Shorten(contents) });

        if (json.Length > ResultBytesMax && result.Rollback is { Keys: [_, ..] keys } preview)
            return Encode(result with { Rollback = preview with { Keys = [.. keys.SkipLast(1)] } });

        return json.Length > ResultBytesMax && result.Failure is { Message.Length: > 0 } failure
            ? Encode(result with { Failure = failure with { Message = failure.Message[..(failure.Message.Length / 2)] } })
            : json;
    }

    /// <exception cref="FormatException">The text is not a task of this protocol version.</exception>
    public static AgentTask DecodeTask(string json) => Decode<AgentTask>(json);

    /// <summary>Returns null if the text is not a result, for example because the agent was killed before it could write one.</summary>
    public static AgentResult? TryDecodeResult(string? json) => TryDecode<AgentResult>(json);

    /// <summary>Returns null if the text is not a status of this protocol version.</summary>
    public static AgentStatus? TryDecodeStatus(string? json) => TryDecode<AgentStatus>(json);

    /// <summary>A restore needs the list of clusters, so their outlines go first.</summary>
    private static StoreContents Shorten(StoreContents contents)
    {
        if (contents.Clusters.LastOrDefault(static cluster => cluster.Outline is not null) is not { } last)
            return contents with { Clusters = [.. contents.Clusters.SkipLast(1)], Omitted = contents.Omitted + 1 };

        return contents with { Clusters = [.. contents.Clusters.Select(one => one == last ? one with { Outline = null } : one)] };
    }

    private static T? TryDecode<T>(string? json)
        where T : AgentMessage
    {
        try
        {
            return string.IsNullOrEmpty(json) ? null : Decode<T>(json);
        }
        catch (FormatException)
        {
            return null;
        }
    }

    private static T Decode<T>(string json)
        where T : AgentMessage
    {
        try
        {
            var message = JsonSerializer.Deserialize<T>(json, Options) ?? throw new FormatException("Expected a JSON object, got null.");
            return message.Version == AgentMessage.CurrentVersion
                ? message
                : throw new FormatException(
                    $"Protocol version {message.Version} is not supported. Use the same release of the operator and the agent.");
        }
        catch (Exception error) when (error is JsonException or NotSupportedException)
        {
            throw new FormatException(error.Message, error);
        }
    }
}
