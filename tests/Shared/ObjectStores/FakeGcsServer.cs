// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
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
        using var body = new MemoryStream();
        await context.Request.Body.CopyToAsync(body);
        IResult result;
        lock (_lock)
            result = IsAuthorized(context.Request) ? Route(context, body.ToArray()) : Error(401, "Invalid Credentials");
        await result.ExecuteAsync(context);
    }

    private bool IsAuthorized(HttpRequest request) =>
        request.Headers.Authorization.ToString().Split(' ', '.') is ["Bearer", var header, var claims, var signature]
        && _key.VerifyData(
            Encoding.ASCII.GetBytes($"{header}.{claims}"), WebEncoders.Base64UrlDecode(signature),
            HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);

    private IResult Route(HttpContext context, byte[] body)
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
            case ("POST", "resumable", []):
                var metadata = JsonNode.Parse(body)!;
                if (query["ifGenerationMatch"] == "0" && bucket.ContainsKey($"{metadata["name"]}"))
                    return Error(412, "the object exists");
                var id = $"{Guid.NewGuid():N}";
                _sessions[id] = new Session($"{metadata["name"]}", (string?)metadata["crc32c"], []);
                context.Response.Headers.Location = $"{Endpoint}{path}?uploadType=resumable&upload_id={id}";
                return Results.Ok();
            case ("PUT", "resumable", []) when _sessions.TryGetValue($"{query["upload_id"]}", out var session):
                return Append(context, bucket, session, body);
            case ("GET", null, []):
                return List(bucket, $"{query["prefix"]}", $"{query["pageToken"]}", int.Parse((string?)query["maxResults"] ?? "1000", provider: null));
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
        // A request without a byte range asks for the progress.
        var header = $"{context.Request.Headers.ContentRange}";
        var range = header == "bytes */*" ? null : ContentRangeHeaderValue.Parse(header);
        if (range?.From is { } from)
        {
            var persisted = session.Content.Count - (int)from;
            var isLast = range.To + 1 == range.Length;
            if (persisted < 0 || range.To - from + 1 != part.Length || (!isLast && part.Length % PartMultiple != 0))
                return Error(400, "invalid Content-Range");
            session.Content.AddRange(part.AsSpan(persisted));
        }

        if (range?.Length == session.Content.Count)
            return Store(bucket, session, $"{context.Request.Headers["X-Goog-Hash"]}");
        if (session.Content.Count > 0)
            context.Response.Headers.Range = $"bytes=0-{session.Content.Count - 1}";
        return Results.StatusCode(308);
    }

    private IResult Store(SortedDictionary<string, Blob> bucket, Session session, string hash)
    {
        byte[] content = [.. session.Content];
        var crc32c = Convert.ToBase64String(BitConverter.GetBytes(IPAddress.HostToNetworkOrder((int)Crc32C.Compute(content))));
        if ((session.Checksum ?? crc32c) != crc32c || (hash.Length > 0 && hash != $"crc32c={crc32c}"))
            return Error(400, "Provided CRC32C doesn't match calculated CRC32C");
        bucket[session.Name] = new Blob(content, ++_generation, DateTime.UtcNow);
        return Results.Json(new { name = session.Name, crc32c });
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

    private static IResult Error(int code, string message) => Results.Json(new { error = new { code, message } }, statusCode: code);

    private sealed record Blob(byte[] Content, long Generation, DateTime Updated, bool IsHeld = false);

    private sealed record Session(string Name, string? Checksum, List<byte> Content);
}
