// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Binary;
using System.Net;
using System.Text.Json;
using Google.Apis.Auth.OAuth2.Responses;
using Raft.Agent.Stores.Transfers;
using Raft.AgentApi;
using Raft.Protocol;
using static System.Uri;

namespace Raft.Agent.Stores.Providers;

/// <summary>Google Cloud Storage.</summary>
/// <remarks>It uses the JSON API directly, because the client library can neither send single parts nor return a download stream.</remarks>
internal sealed class GcsProvider(GcsSettings settings, GcsClient client) : IStoreProvider
{
    private readonly string _endpoint = StoreHttp.CheckUrl(settings.Endpoint ?? "https://storage.googleapis.com", "gcs.endpoint");
    private readonly string _objects = $"storage/v1/b/{EscapeDataString(settings.Bucket)}/o";

    public string Uri { get; } = $"gs://{settings.Bucket}";

    public async Task<bool> PutAsync(string key, UploadBody body, bool overwrite, CancellationToken cancellationToken)
    {
        var url = $"{_endpoint}/upload/{_objects}?uploadType=multipart{(overwrite ? "" : "&ifGenerationMatch=0")}";
        using var content = new MultipartContent("related")
        {
            ToJson(new { name = key, crc32c = FormatChecksum(Crc32C.Compute(body.Content.Span)) }),
            new StreamContent(body.OpenRead()) { Headers = { ContentType = new("application/octet-stream") } },
        };
        try
        {
            using var response = await client.SendAsync(new(HttpMethod.Post, url) { Content = content }, cancellationToken);
            return true;
        }
        catch (HttpRequestException exception)
            when (!overwrite && (exception.StatusCode == HttpStatusCode.PreconditionFailed || IsLocked(exception)))
        {
            return false;
        }
    }

    public async Task<IMultipartUpload> StartUploadAsync(string key, CancellationToken cancellationToken)
    {
        var url = $"{_endpoint}/upload/{_objects}?uploadType=resumable";
        using var response = await client.SendAsync(new(HttpMethod.Post, url) { Content = ToJson(new { name = key }) }, cancellationToken);

        // The host in the response is ignored, so that the data and the access token only go to the configured endpoint.
        return response.Headers.Location is { IsAbsoluteUri: true } session
            ? new Upload(client, _endpoint + session.PathAndQuery)
            : throw new IOException("the response contains no session URI");
    }

    public async Task<ObjectDownload> GetAsync(string key, long offset, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"{GetUrl(key)}?alt=media");
        request.Headers.Range = offset > 0 ? new(offset, null) : null;
        var response = await SendToObjectAsync(key, request, cancellationToken)
            ?? throw new ObjectStoreException(StoreFailure.ObjectMissing, "the object does not exist");
        var generation = response.Headers.TryGetValues("x-goog-generation", out var values) ? values.First() : null;
        if (response.Content.Headers.ContentLength is { } length)
            return new ObjectDownload(await response.Content.ReadAsStreamAsync(cancellationToken), length, generation);
        response.Dispose();
        throw new IOException("the response has no Content-Length header");
    }

    public async Task<ListingPage<StoredObject>> ListAsync(ListingQuery query, CancellationToken cancellationToken)
    {
        var url = $"{_endpoint}/{_objects}?prefix={EscapeDataString(query.Prefix)}&maxResults={query.PageSize}"
            + "&fields=nextPageToken,items(name,size,updated)"
            + (query.PageToken is null ? "" : $"&pageToken={EscapeDataString(query.PageToken)}");
        using var response = await client.SendAsync(new(HttpMethod.Get, url), cancellationToken);
        var page = await GcsClient.ReadAsync<Listing>(response, cancellationToken);
        var objects = page.Items?.Select(static item => new StoredObject(item.Name ?? "", item.Size, item.Updated ?? DateTime.UtcNow));
        return new([.. objects ?? []], page.NextPageToken);
    }

    /// <summary>Returns an empty list, because the API cannot list unfinished uploads. They expire after a week.</summary>
    public Task<ListingPage<UnfinishedUpload>> ListUploadsAsync(ListingQuery query, CancellationToken cancellationToken) =>
        Task.FromResult(new ListingPage<UnfinishedUpload>([]));

    public async Task<DeleteOutcome> DeleteAsync(string key, CancellationToken cancellationToken)
    {
        try
        {
            using var response = await SendToObjectAsync(key, new(HttpMethod.Delete, GetUrl(key)), cancellationToken);
            return DeleteOutcome.Deleted;
        }
        catch (HttpRequestException exception) when (IsLocked(exception))
        {
            return DeleteOutcome.Locked;
        }
    }

    public StoreFailure? Classify(Exception exception) => exception switch
    {
        HttpRequestException { StatusCode: HttpStatusCode.NotFound } => StoreFailure.BucketMissing,
        HttpRequestException error when IsChecksumMismatch(error) => StoreFailure.Unavailable,
        HttpRequestException { StatusCode: { } status } => StoreHttp.Classify((int)status),
        TokenResponseException { StatusCode: >= HttpStatusCode.TooManyRequests } or JsonException => StoreFailure.Unavailable,
        TokenResponseException => StoreFailure.AccessDenied,
        _ => null,
    };

    public void Dispose() => client.Dispose();

    /// <summary>Returns null if the object does not exist.</summary>
    private async Task<HttpResponseMessage?> SendToObjectAsync(string key, HttpRequestMessage request, CancellationToken cancellationToken)
    {
        try
        {
            return await client.SendAsync(request, cancellationToken);
        }
        catch (HttpRequestException exception) when (exception.StatusCode == HttpStatusCode.NotFound)
        {
            // A missing bucket has the same error code as a missing object, but it also makes the listing fail.
            await ListAsync(new ListingQuery(key, PageSize: 1, PageToken: null), cancellationToken);
            return null;
        }
    }

    private string GetUrl(string key) => $"{_endpoint}/{_objects}/{EscapeDataString(key)}";

    // Whether an error indicates a locked object. The API can report holds and retention policies with the same error code as a missing
    // permission.
    private static bool IsLocked(HttpRequestException exception) =>
        exception.StatusCode == HttpStatusCode.Forbidden && exception.Message.Contains("cannot be deleted", StringComparison.Ordinal);

    private static bool IsChecksumMismatch(HttpRequestException exception) =>
        exception.StatusCode == HttpStatusCode.BadRequest && exception.Message.Contains("CRC32C", StringComparison.OrdinalIgnoreCase);

    private static StringContent ToJson(object value) => new(JsonSerializer.Serialize(value), encoding: null, "application/json");

    private static string FormatChecksum(uint checksum)
    {
        Span<byte> bytes = stackalloc byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32BigEndian(bytes, checksum);
        return Convert.ToBase64String(bytes);
    }

    private sealed record Listing(IReadOnlyList<Item>? Items, string? NextPageToken);

    private readonly record struct Item(string? Name, long Size, DateTimeOffset? Updated);

    /// <summary>A resumable upload. A retry repeats the whole part, and the API skips the bytes that it has already persisted.</summary>
    private sealed class Upload(GcsClient client, string session) : IMultipartUpload
    {
        private const HttpStatusCode Canceled = (HttpStatusCode)499;

        private uint _checksum;

        public async Task PutPartAsync(PartPosition part, UploadBody body, CancellationToken cancellationToken)
        {
            var checksum = Crc32C.Append(_checksum, body.Content.Span);
            var lastByte = part.Offset + body.Content.Length - 1;
            using var request = new HttpRequestMessage(HttpMethod.Put, session) { Content = new StreamContent(body.OpenRead()) };
            request.Content.Headers.ContentRange = part.IsLast ? new(part.Offset, lastByte, lastByte + 1) : new(part.Offset, lastByte);
            if (part.IsLast)
                request.Headers.Add("X-Goog-Hash", $"crc32c={FormatChecksum(checksum)}");
            try
            {
                using var response = await client.SendAsync(request, cancellationToken);
                var isPersisted = part.IsLast
                    ? response.IsSuccessStatusCode
                    : response.Headers.NonValidated.TryGetValues("Range", out var range) && range.ToString() == $"bytes=0-{lastByte}";
                _checksum = isPersisted ? checksum : throw new IOException($"the store has not persisted all bytes of part {part.Number}");
            }
            catch (HttpRequestException exception)
                when (exception.StatusCode is HttpStatusCode.NotFound or HttpStatusCode.Gone || IsChecksumMismatch(exception))
            {
                throw new ObjectStoreException(StoreFailure.Unavailable, $"the store discarded the upload: {exception.Message}", exception);
            }
        }

        // The last part has already completed the upload.
        public Task CommitAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public async Task AbortAsync(CancellationToken cancellationToken)
        {
            try
            {
                using var request = new HttpRequestMessage(HttpMethod.Delete, session) { Content = new ByteArrayContent([]) };
                using var response = await client.SendAsync(request, cancellationToken);
            }
            catch (HttpRequestException exception) when (exception.StatusCode == Canceled)
            {
            }
        }
    }
}
