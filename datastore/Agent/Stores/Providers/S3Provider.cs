// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Security.Cryptography;
using System.Xml;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using Raft.Agent.Stores.Transfers;
using Raft.AgentApi;

namespace Raft.Agent.Stores.Providers;

/// <summary>Amazon S3 and compatible stores.</summary>
internal sealed class S3Provider(S3Settings settings, CredentialFiles? secret, HttpClient http) : IStoreProvider
{
    /// <summary>The metadata field whose random value identifies the upload that created an object.</summary>
    private const string UploadTokenField = "upload";

    private const string LockedByR2 = "ObjectLockedByBucketPolicy";

    private readonly AmazonS3Client _client = S3Clients.Create(settings, secret, http);
    private readonly string _bucket = settings.Bucket;
    private readonly HttpClient _http = http;

    // TLS and Content-MD5 already protect the body, so a signature of the body would only cost CPU time.
    private readonly bool _usesTls = settings.Endpoint?.StartsWith("https:", StringComparison.OrdinalIgnoreCase) ?? true;

    private volatile bool _rejectsConditions;

    public string? Endpoint => settings.Endpoint;

    public string Uri => $"s3://{_bucket}";

    public async Task<bool> PutAsync(string key, UploadBody body, bool overwrite, CancellationToken cancellationToken)
    {
        var isConditional = !overwrite && !_rejectsConditions;
        var request = new PutObjectRequest
        {
            BucketName = _bucket,
            Key = key,
            InputStream = body.OpenRead(),
            MD5Digest = GetDigest(body),
            IfNoneMatch = isConditional ? "*" : null,
            UseChunkEncoding = false,
            DisablePayloadSigning = _usesTls,
        };
        try
        {
            await _client.PutObjectAsync(request, cancellationToken);
            return true;
        }
        catch (AmazonS3Exception exception)
            when (isConditional && (exception.StatusCode == HttpStatusCode.PreconditionFailed || exception.ErrorCode == LockedByR2))
        {
            return false;
        }
        catch (AmazonS3Exception exception) when (isConditional && IsUnsupported(exception))
        {
            _rejectsConditions = true;
            return await PutAsync(key, body, overwrite: true, cancellationToken);
        }
        catch (IOException)
        {
            // MinIO can reject an upload by closing the connection. A listing reveals a missing bucket.
            await ListAsync(new ListingQuery(key, PageSize: 1, PageToken: null), cancellationToken);
            throw;
        }
    }

    public async Task<IMultipartUpload> StartUploadAsync(string key, CancellationToken cancellationToken)
    {
        var token = Guid.NewGuid().ToString("N");
        var request = new InitiateMultipartUploadRequest { BucketName = _bucket, Key = key, Metadata = { [UploadTokenField] = token } };
        var response = await _client.InitiateMultipartUploadAsync(request, cancellationToken);
        return new Upload(this, key, response.UploadId ?? throw new IOException("the response contains no upload ID"), token);
    }

    public async Task<ObjectDownload> GetAsync(string key, long offset, CancellationToken cancellationToken)
    {
        var request = new GetObjectRequest { BucketName = _bucket, Key = key, ByteRange = offset > 0 ? new($"bytes={offset}-") : null };
        var response = await _client.GetObjectAsync(request, cancellationToken);
        if (response.Headers.ContentLength >= 0)
            return new ObjectDownload(response.ResponseStream, response.Headers.ContentLength, response.ETag);
        response.Dispose();
        throw new IOException("the response has no Content-Length header");
    }

    public async Task<ListingPage<StoredObject>> ListAsync(ListingQuery query, CancellationToken cancellationToken)
    {
        var page = await _client.ListObjectsV2Async(
            new() { BucketName = _bucket, Prefix = query.Prefix, MaxKeys = query.PageSize, ContinuationToken = query.PageToken },
            cancellationToken);

        // Reject a listing that may be incomplete, because restores and retention would miss backups.
        if (page.IsTruncated is not { } isTruncated || (isTruncated && string.IsNullOrEmpty(page.NextContinuationToken)))
            throw new ObjectStoreException(StoreFailure.InvalidSettings, "the endpoint does not support ListObjectsV2");
        return new(
            [.. (page.S3Objects ?? []).Select(static item => new StoredObject(item.Key ?? "", item.Size ?? 0, OrNow(item.LastModified)))],
            isTruncated ? page.NextContinuationToken : null);
    }

    public async Task<ListingPage<UnfinishedUpload>> ListUploadsAsync(ListingQuery query, CancellationToken cancellationToken)
    {
        var request = new ListMultipartUploadsRequest { BucketName = _bucket, Prefix = query.Prefix, MaxUploads = query.PageSize };
        if (query.PageToken?.Split('\n', 2) is [var uploadId, var key])
            (request.UploadIdMarker, request.KeyMarker) = (uploadId, key);
        try
        {
            var page = await _client.ListMultipartUploadsAsync(request, cancellationToken);
            var uploads =
                from upload in page.MultipartUploads ?? []
                where upload.Key?.StartsWith(query.Prefix, StringComparison.Ordinal) == true
                select new UnfinishedUpload(OrNow(upload.Initiated), token => AbortAsync(upload.Key, upload.UploadId, token));
            return new([.. uploads], page.IsTruncated == true ? $"{page.NextUploadIdMarker}\n{page.NextKeyMarker}" : null);
        }
        catch (AmazonS3Exception exception) when (IsUnsupported(exception))
        {
            return new([]);
        }
    }

    public async Task<DeleteOutcome> DeleteAsync(string key, CancellationToken cancellationToken)
    {
        // S3 accepts the deletion of a locked object and hides it behind a delete marker, so the lock must be checked first.
        var metadata = await FindAsync(key, cancellationToken);
        if (metadata?.ObjectLockRetainUntilDate > DateTime.UtcNow || metadata?.ObjectLockLegalHoldStatus == ObjectLockLegalHoldStatus.On)
            return DeleteOutcome.Locked;
        try
        {
            await _client.DeleteObjectAsync(_bucket, key, cancellationToken);
        }
        catch (AmazonS3Exception exception) when (exception.ErrorCode == "NoSuchKey")
        {
        }
        catch (AmazonS3Exception exception) when (exception.ErrorCode == LockedByR2)
        {
            return DeleteOutcome.Locked;
        }

        return DeleteOutcome.Deleted;
    }

    public StoreFailure? Classify(Exception exception) => exception switch
    {
        AmazonServiceException error => error.ErrorCode switch
        {
            "NoSuchKey" => StoreFailure.ObjectMissing,
            "NoSuchBucket" => StoreFailure.BucketMissing,
            "InvalidObjectState" => StoreFailure.ColdStorage,
            "RequestTimeTooSkewed" => StoreFailure.ClockSkew,
            "QuotaExceeded" or "EntityTooLarge" or "XMinioAdminBucketQuotaExceeded" => StoreFailure.Full,
            "ExpiredToken" or "ExpiredTokenException" or "InvalidToken" or "InvalidIdentityToken" => StoreFailure.AccessDenied,
            "BadDigest" or "XAmzContentSHA256Mismatch" or "IncompleteBody" or "RequestTimeout" => StoreFailure.Unavailable,
            _ => StoreHttp.Classify((int)error.StatusCode),
        },
        AmazonClientException { InnerException: { } inner } => Classify(inner) ?? StoreFailure.Unavailable,

        // The SDK does not throw a specific exception type when it cannot find credentials, or when a single sign-on has expired.
        AmazonClientException when exception.Message.Contains("credentials", StringComparison.OrdinalIgnoreCase) =>
            StoreFailure.AccessDenied,
        AmazonClientException when exception.Message.Contains("SSO", StringComparison.Ordinal) => StoreFailure.AccessDenied,
        AmazonClientException or XmlException => StoreFailure.Unavailable,
        _ => null,
    };

    public void Dispose()
    {
        _client.Dispose();
        _http.Dispose();
    }

    private async Task<GetObjectMetadataResponse?> FindAsync(string key, CancellationToken cancellationToken)
    {
        try
        {
            return await _client.GetObjectMetadataAsync(_bucket, key, cancellationToken);
        }
        catch (AmazonS3Exception exception) when (exception.StatusCode == HttpStatusCode.NotFound)
        {
            return null;
        }
    }

    private async Task AbortAsync(string key, string uploadId, CancellationToken cancellationToken)
    {
        try
        {
            await _client.AbortMultipartUploadAsync(_bucket, key, uploadId, cancellationToken);
        }
        catch (AmazonS3Exception exception) when (exception.ErrorCode == "NoSuchUpload")
        {
        }
    }

    private static bool IsUnsupported(AmazonS3Exception exception) =>
        exception.StatusCode is HttpStatusCode.NotImplemented or HttpStatusCode.MethodNotAllowed || exception.ErrorCode == "NotImplemented";

    /// <summary>Substitutes the current time for a missing timestamp, so that cleanup does not remove the entry.</summary>
    private static DateTimeOffset OrNow(DateTime? time) => time?.ToUniversalTime() ?? DateTime.UtcNow;

    [SuppressMessage("Security", "CA5351", Justification = "Content-MD5 only detects transmission errors. Object Lock requires it.")]
    private static string GetDigest(UploadBody body) => Convert.ToBase64String(MD5.HashData(body.Content.Span));

    private sealed class Upload(S3Provider store, string key, string uploadId, string token) : IMultipartUpload
    {
        private readonly List<PartETag> _parts = [];

        private bool _commitSent;

        public async Task PutPartAsync(PartPosition part, UploadBody body, CancellationToken cancellationToken)
        {
            var request = new UploadPartRequest
            {
                BucketName = store._bucket,
                Key = key,
                UploadId = uploadId,
                PartNumber = part.Number,
                InputStream = body.OpenRead(),
                MD5Digest = GetDigest(body),
                UseChunkEncoding = false,
                DisablePayloadSigning = store._usesTls,
            };
            var response = await SendAsync(store._client.UploadPartAsync(request, cancellationToken));
            _parts.Add(new PartETag(part.Number, response.ETag));
        }

        public async Task CommitAsync(CancellationToken cancellationToken)
        {
            // If an earlier attempt succeeded but its response was lost, the upload no longer exists and a second commit would fail.
            if (_commitSent && (await store.FindAsync(key, cancellationToken))?.Metadata[UploadTokenField] == token)
                return;
            _commitSent = true;
            await SendAsync(store._client.CompleteMultipartUploadAsync(
                new() { BucketName = store._bucket, Key = key, UploadId = uploadId, PartETags = _parts }, cancellationToken));
        }

        public Task AbortAsync(CancellationToken cancellationToken) => store.AbortAsync(key, uploadId, cancellationToken);

        private static async Task<T> SendAsync<T>(Task<T> request)
        {
            try
            {
                return await request;
            }
            catch (AmazonS3Exception exception) when (exception.ErrorCode is "NoSuchUpload" or "InvalidPart")
            {
                throw new ObjectStoreException(StoreFailure.Unavailable, "the store has discarded the parts of the upload", exception);
            }
        }
    }
}
