// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Extensions;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.WebUtilities;
using Raft.Protocol;

namespace Raft.ObjectStores;

/// <summary>An in-memory fake of the part of the Google Cloud Storage JSON API that the agent uses, based on its documentation.</summary>
/// <remarks>It cannot prove that the real service behaves in the same way.</remarks>
public sealed class FakeGcsServer : IAsyncDisposable
{
    private const int PartMultiple = 256 * 1024;

    private readonly RSA _key = RSA.Create(2048);
    private readonly Lock _lock = new();
    private readonly Dictionary<string, SortedDictionary<string, Blob>> _buckets = [];
    private readonly Dictionary<string, Session> _sessions = [];

    private WebApplication _server = null!;
    private long _generation;

    private FakeGcsServer()
    {
    }

    public string Endpoint => _server.Urls.Single();

    /// <summary>The JSON key of the only service account that has access.</summary>
    public string ServiceAccountKey => FormatKey(_key);

    public static async Task<FakeGcsServer> StartAsync()
    {
        var fake = new FakeGcsServer();
        fake._server = await InProcessHttpServer.StartAsync(fake.HandleAsync, address: null, certificate: null);
        return fake;
    }

    public static string FormatKey(RSA key) => JsonSerializer.Serialize(
        new { type = "service_account", client_email = "agent@localhost", private_key = key.ExportPkcs8PrivateKeyPem() });

    public string CreateBucket()
    {
        var name = $"test-{Guid.NewGuid():N}";
        lock (_lock)
            _buckets[name] = new(StringComparer.Ordinal);
        return name;
    }

    public void SetHold(string bucket, string name, bool isHeld)
    {
        lock (_lock)
            _buckets[bucket][name] = _buckets[bucket][name] with { IsHeld = isHeld };
    }

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        _key.Dispose();
    }

    private async Task HandleAsync(HttpContext context)
    {
        var bodies = await ReadBodiesAsync(context.Request);
        IResult result;
        lock (_lock)
            result = IsAuthorized(context.Request) ? Route(context, bodies) : Error(401, "Invalid Credentials");
        await result.ExecuteAsync(context);
    }

    private bool IsAuthorized(HttpRequest request) =>
        request.Headers.Authorization.ToString().Split(' ', '.') is ["Bearer", var header, var claims, var signature]
        && _key.VerifyData(
            Encoding.ASCII.GetBytes($"{header}.{claims}"), WebEncoders.Base64UrlDecode(signature),
            HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);

    private IResult Route(HttpContext context, List<byte[]> bodies)
    {
        var query = context.Request.Query;
        var path = context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget.Split('?')[0];
        string[] segments = [.. path.Split('/').Skip(1).Select(Uri.UnescapeDataString)];
        var isUpload = segments[0] == "upload";
        if (segments[(isUpload ? 1 : 0)..] is not ["storage", "v1", "b", var bucketName, "o", .. var rest])
            return Error(400, "unknown path");
        if (!_buckets.TryGetValue(bucketName, out var bucket))
            return Error(404, "The specified bucket does not exist.");

        switch (context.Request.Method, isUpload ? query["uploadType"].ToString() : null, rest)
        {
            case ("POST", "multipart", []):
                var metadata = JsonNode.Parse(bodies[0])!;
                return query["ifGenerationMatch"] == "0" && bucket.ContainsKey($"{metadata["name"]}")
                    ? Error(412, "the object exists")
                    : Store(bucket, $"{metadata["name"]}", bodies[1], $"crc32c={metadata["crc32c"]}");
            case ("POST", "resumable", []):
                var id = $"{Guid.NewGuid():N}";
                _sessions[id] = new Session($"{JsonNode.Parse(bodies[0])!["name"]}", []);
                context.Response.Headers.Location = $"{Endpoint}{path}?uploadType=resumable&upload_id={id}";
                return Results.Ok();
            case ("PUT", "resumable", []) when _sessions.TryGetValue($"{query["upload_id"]}", out var session):
                return Append(context, bucket, session, bodies[0]);
            case ("DELETE", "resumable", []) when _sessions.Remove($"{query["upload_id"]}"):
                return Results.StatusCode(499);
            case ("GET", null, []):
                return List(bucket, $"{query["prefix"]}", $"{query["pageToken"]}", int.Parse($"{query["maxResults"]}", provider: null));
            case ("GET", null, [var name]) when query["alt"] == "media" && bucket.TryGetValue(name, out var blob):
                context.Response.Headers["x-goog-generation"] = $"{blob.Generation}";
                return Results.Bytes(blob.Content, enableRangeProcessing: true);
            case ("DELETE", null, [var name]) when bucket.GetValueOrDefault(name) is { IsHeld: true }:
                return Error(403, $"Object '{name}' is under active Temporary hold and cannot be deleted");
            case ("DELETE", null, [var name]) when bucket.Remove(name):
                return Results.NoContent();
            default:
                return Error(404, "Not Found");
        }
    }

    private IResult Append(HttpContext context, SortedDictionary<string, Blob> bucket, Session session, byte[] part)
    {
        var range = ContentRangeHeaderValue.Parse($"{context.Request.Headers.ContentRange}");
        var persisted = session.Content.Count - (int)range.From!.Value;
        if (persisted < 0 || range.To - range.From + 1 != part.Length || (range.Length is null && part.Length % PartMultiple != 0))
            return Error(400, "invalid Content-Range");
        session.Content.AddRange(part.AsSpan(persisted));
        if (range.Length == session.Content.Count)
            return Store(bucket, session.Name, [.. session.Content], $"{context.Request.Headers["X-Goog-Hash"]}");
        context.Response.Headers.Range = $"bytes=0-{session.Content.Count - 1}";
        return Results.StatusCode(308);
    }

    private IResult Store(SortedDictionary<string, Blob> bucket, string name, byte[] content, string hash)
    {
        if (hash != $"crc32c={Convert.ToBase64String(BitConverter.GetBytes(IPAddress.HostToNetworkOrder((int)Crc32C.Compute(content))))}")
            return Error(400, "Provided CRC32C doesn't match calculated CRC32C");
        bucket[name] = new Blob(content, ++_generation, DateTime.UtcNow);
        return Results.Json(new { name });
    }

    private static IResult List(SortedDictionary<string, Blob> bucket, string prefix, string after, int limit)
    {
        var items = bucket
            .Where(entry => entry.Key.StartsWith(prefix, StringComparison.Ordinal) && string.CompareOrdinal(entry.Key, after) > 0)
            .Select(static entry => new { name = entry.Key, size = $"{entry.Value.Content.Length}", updated = entry.Value.Updated })
            .Take(limit)
            .ToList();
        return Results.Json(new { items = items.Count > 0 ? items : null, nextPageToken = items.Count == limit ? items[^1].name : null });
    }

    private static async Task<List<byte[]>> ReadBodiesAsync(HttpRequest request)
    {
        if (request.GetMultipartBoundary() is not { Length: > 0 } boundary)
            return [await ReadAsync(request.Body)];
        var reader = new MultipartReader(boundary, request.Body);
        List<byte[]> bodies = [];
        while (await reader.ReadNextSectionAsync() is { } section)
            bodies.Add(await ReadAsync(section.Body));
        return bodies;

        static async Task<byte[]> ReadAsync(Stream stream)
        {
            using var buffer = new MemoryStream();
            await stream.CopyToAsync(buffer);
            return buffer.ToArray();
        }
    }

    private static IResult Error(int code, string message) => Results.Json(new { error = new { code, message } }, statusCode: code);

    private sealed record Blob(byte[] Content, long Generation, DateTime Updated, bool IsHeld = false);

    private sealed record Session(string Name, List<byte> Content);
}
