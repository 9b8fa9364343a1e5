// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Binary;
using System.Globalization;
using System.Net;
using Google;
using Google.Apis.Auth.OAuth2.Responses;
using Google.Apis.Http;
using Google.Apis.Storage.v1;
using Google.Cloud.Storage.V1;
using Raft.Agent.Stores.Transfers;
using Raft.AgentApi;
using Raft.Protocol;
using GcsObject = Google.Apis.Storage.v1.Data.Object;

namespace Raft.Agent.Stores.Providers;

/// <summary>Google Cloud Storage.</summary>
internal sealed class GcsProvider(GcsSettings settings, CredentialFiles? secret, HttpMessageHandler http) : IStoreProvider
{
    /// <summary>The library buffers one chunk and reports no progress within it, so a chunk must fit into the silence timeout.</summary>
    private const int ChunkBytes = 2 * 1024 * 1024;

    private readonly StorageClientImpl _client = CreateClient(
        StoreHttp.CheckUrl(settings.Endpoint ?? "https://storage.googleapis.com", "gcs.endpoint"), secret, http);

    public string Uri { get; } = $"gs://{settings.Bucket}";

    public string? Endpoint => settings.Endpoint;

    public async Task<bool> PutAsync(string key, UploadBody body, bool overwrite, CancellationToken cancellationToken)
    {
        var target = new GcsObject { Bucket = settings.Bucket, Name = key, Crc32c = FormatChecksum(Crc32C.Compute(body.Content.Span)) };
        var options = new UploadObjectOptions { ChunkSize = ChunkBytes, IfGenerationMatch = overwrite ? null : 0 };
        try
        {
            await _client.UploadObjectAsync(target, body.OpenRead(), options, cancellationToken);
            return true;
        }
        catch (GoogleApiException error) when (!overwrite && (error.HttpStatusCode == HttpStatusCode.PreconditionFailed || IsLocked(error)))
        {
            return false;
        }
    }

    public Task<IMultipartUpload> StartUploadAsync(string key, CancellationToken cancellationToken) =>
        Task.FromResult<IMultipartUpload>(new GcsUpload(content =>
            _client.CreateObjectUploader(new() { Bucket = settings.Bucket, Name = key }, content, new() { ChunkSize = ChunkBytes })));

    /// <summary>Sends the library's request itself, because its downloader writes to a stream instead of returning one.</summary>
    public async Task<ObjectDownload> GetAsync(string key, long offset, CancellationToken cancellationToken)
    {
        var get = _client.Service.Objects.Get(settings.Bucket, key);
        using var request = get.CreateRequest();
        request.RequestUri = new UriBuilder(request.RequestUri!) { Query = "alt=media" }.Uri;
        request.Headers.Range = offset > 0 ? new(offset, null) : null;
        var response = await _client.Service.HttpClient.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellationToken);
        if (response is { IsSuccessStatusCode: true, Content.Headers.ContentLength: { } length })
        {
            var generation = response.Headers.TryGetValues("x-goog-generation", out var values) ? values.First() : null;
            return new ObjectDownload(await response.Content.ReadAsStreamAsync(cancellationToken), length, generation);
        }

        using var failed = response;
        if (failed.StatusCode != HttpStatusCode.NotFound)
        {
            failed.EnsureSuccessStatusCode();
            throw new IOException("the response has no Content-Length header");
        }

        await RequireBucketAsync(key, cancellationToken);
        throw new ObjectStoreException(StoreFailure.ObjectMissing, "the object does not exist");
    }

    public async Task<ListingPage<StoredObject>> ListAsync(ListingQuery query, CancellationToken cancellationToken)
    {
        var options = new ListObjectsOptions
        {
            PageSize = query.PageSize,
            PageToken = query.PageToken,
            Fields = "nextPageToken,items(name,size,updated)",
        };
        var page = await _client.ListObjectsAsync(settings.Bucket, query.Prefix, options).AsRawResponses().FirstAsync(cancellationToken);
        var objects = (page.Items ?? []).Select(static item =>
            new StoredObject(item.Name ?? "", (long)(item.Size ?? 0), ParseTime(item.UpdatedRaw)));
        return new([.. objects], page.NextPageToken);
    }

    /// <summary>Returns an empty list, because the API cannot list unfinished uploads. They expire after a week.</summary>
    public Task<ListingPage<UnfinishedUpload>> ListUploadsAsync(ListingQuery query, CancellationToken cancellationToken) =>
        Task.FromResult(new ListingPage<UnfinishedUpload>([]));

    public async Task<DeleteOutcome> DeleteAsync(string key, CancellationToken cancellationToken)
    {
        try
        {
            await _client.DeleteObjectAsync(settings.Bucket, key, options: null, cancellationToken);
        }
        catch (GoogleApiException error) when (error.HttpStatusCode == HttpStatusCode.NotFound)
        {
            await RequireBucketAsync(key, cancellationToken);
        }
        catch (GoogleApiException error) when (IsLocked(error))
        {
            return DeleteOutcome.Locked;
        }

        return DeleteOutcome.Deleted;
    }

    public StoreFailure? Classify(Exception exception) => exception switch
    {
        GoogleApiException { HttpStatusCode: HttpStatusCode.NotFound } => StoreFailure.BucketMissing,
        GoogleApiException { HttpStatusCode: < HttpStatusCode.Ambiguous } => StoreFailure.Unavailable, // a malformed response
        GoogleApiException error => IsChecksumMismatch(error) ? StoreFailure.Unavailable : StoreHttp.Classify((int)error.HttpStatusCode),
        HttpRequestException { StatusCode: { } status } => StoreHttp.Classify((int)status),
        TokenResponseException { StatusCode: >= HttpStatusCode.TooManyRequests } => StoreFailure.Unavailable,
        TokenResponseException => StoreFailure.AccessDenied,
        _ => null,
    };

    public void Dispose() => _client.Dispose();

    public static bool IsChecksumMismatch(GoogleApiException error) =>
        error.HttpStatusCode == HttpStatusCode.BadRequest && error.Message.Contains("CRC32C", StringComparison.OrdinalIgnoreCase);

    public static string FormatChecksum(uint checksum)
    {
        Span<byte> bytes = stackalloc byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32BigEndian(bytes, checksum);
        return Convert.ToBase64String(bytes);
    }

    /// <summary>The library's parser rejects some precisions that RFC 3339 allows.</summary>
    private static DateTimeOffset ParseTime(string? text) =>
        text is null ? DateTimeOffset.UtcNow : DateTimeOffset.Parse(text, CultureInfo.InvariantCulture);

    /// <summary>Disables the library's retries and timeout, because <see cref="StoreRequests"/> owns both.</summary>
    private static StorageClientImpl CreateClient(string endpoint, CredentialFiles? secret, HttpMessageHandler http)
    {
        var service = new StorageService(new()
        {
            BaseUri = $"{endpoint}/storage/v1/",
            GZipEnabled = false,
            HttpClientFactory = new HandlerFactory(new GcsAuthorization(secret, new Uri(endpoint), http)),
            HttpClientTimeout = Timeout.InfiniteTimeSpan,
        });
        service.HttpClient.MessageHandler.NumTries = 1;
        service.HttpClient.MessageHandler.FollowRedirect = false;
        return new StorageClientImpl(service);
    }

    /// <summary>The API can report holds and retention policies with the same error code as a missing permission.</summary>
    private static bool IsLocked(GoogleApiException error) =>
        error.HttpStatusCode == HttpStatusCode.Forbidden && error.Message.Contains("cannot be deleted", StringComparison.Ordinal);

    /// <summary>A missing bucket has the same error code as a missing object, but it also makes the listing fail.</summary>
    private async Task RequireBucketAsync(string key, CancellationToken cancellationToken) =>
        await ListAsync(new ListingQuery(key, PageSize: 1, PageToken: null), cancellationToken);

    private sealed class HandlerFactory(HttpMessageHandler handler) : HttpClientFactory
    {
        protected override HttpMessageHandler CreateHandler(CreateHttpClientArgs args) => handler;
    }
}
