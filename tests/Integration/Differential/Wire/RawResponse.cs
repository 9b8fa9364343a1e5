// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Raft.Differential.Tests.Wire;

/// <summary>A raw HTTP response, without the values that always differ between two servers.</summary>
/// <param name="Status">The HTTP status.</param>
/// <param name="Head">The headers and trailers that clients use.</param>
/// <param name="Body">The body text. For gRPC, it only indicates whether a message is present.</param>
internal sealed record RawResponse(int Status, string Head, string Body)
{
    private static readonly string[] ComparedHeaders = ["content-type", "grpc-status", "grpc-message", "grpc-encoding", "allow"];
    private static readonly string[] ServerFields = ["cluster_id", "member_id", "raft_term", "etcdserver", "etcdcluster"];

    /// <summary>Reads a response completely.</summary>
    public static async Task<RawResponse> ReadAsync(HttpResponseMessage response)
    {
        var body = await response.Content.ReadAsByteArrayAsync();
        var head = response.Headers.Concat(response.Content.Headers).Concat(response.TrailingHeaders)
            .Select(header => (Name: header.Key.ToLowerInvariant(), Value: string.Join(", ", header.Value).Split(';')[0]))
            // Clients treat an empty grpc-message header like a missing one.
            .Where(header => ComparedHeaders.Contains(header.Name) && header.Value.Length > 0)
            .Select(header => $"{header.Name}: {header.Value}")
            .Order(StringComparer.Ordinal);
        var isGrpc = response.Content.Headers.ContentType?.MediaType?.StartsWith("application/grpc", StringComparison.Ordinal) == true;
        return new((int)response.StatusCode, string.Join("; ", head), isGrpc ? Frames(body) : Text(body));
    }

    public (int Status, string Body) StatusAndBody => (Status, Body);

    public (int Status, string Head) StatusAndHead => (Status, Head);

    /// <summary>
    /// Returns a copy without the error message. Use it for errors that come from the gRPC library rather than from etcd.
    /// </summary>
    public RawResponse WithoutMessage()
    {
        var headers = Head.Split("; ").Where(static header => !header.StartsWith("grpc-message", StringComparison.Ordinal));
        return this with { Head = string.Join("; ", headers) };
    }

    public override string ToString() => $"{Status} [{Head}] {Body}";

    /// <summary>
    /// Describes whether the body contains a message. The content is ignored, because its response header always differs.
    /// </summary>
    private static string Frames(byte[] body) =>
        body.Length == 0 ? "no message" : string.Create(CultureInfo.InvariantCulture, $"a message, compressed: {body[0]}");

    private static string Text(byte[] body)
    {
        try
        {
            var node = JsonNode.Parse(body)!;
            // The official etcd 3.5 build repeats the error message in the `error` field, but Debian's build does not.
            if (node["code"] is { } code) return $"error: {code} {node["message"]}";
            Hide(node);
            return node.ToJsonString();
        }
        catch (JsonException)
        {
            return Encoding.UTF8.GetString(body);
        }
    }

    /// <summary>
    /// Masks server-specific values. The comparison checks field order but ignores whitespace, which Go adds at random.
    /// </summary>
    private static void Hide(JsonNode? node)
    {
        if (node is not JsonObject fields) return;
        foreach (var name in ServerFields)
            if (fields.ContainsKey(name)) fields[name] = "hidden";
        Hide(fields["header"]);
    }
}
