// SPDX-License-Identifier: Apache-2.0

using System.Text;
using System.Xml;
using Azure;
using Azure.Core.Pipeline;
using Azure.Identity;
using Azure.Storage;
using Azure.Storage.Blobs;
using Azure.Storage.Blobs.Models;
using Azure.Storage.Blobs.Specialized;
using Raft.Agent.Stores.Transfers;
using Raft.AgentApi;

namespace Raft.Agent.Stores.Providers;

/// <summary>Azure Blob Storage. Each object is a block blob.</summary>
internal sealed class AzureProvider(AzureSettings settings, CredentialFiles? secret, HttpClient http) : IStoreProvider
{
    private readonly HttpClient _http = http;

    // Pins the API version, because the SDK's default version may not be available in every region yet.
    private readonly BlobClientOptions _options = new(BlobClientOptions.ServiceVersion.V2024_08_04)
    {
        Transport = new HttpClientTransport(http),
        Retry = { MaxRetries = 0, NetworkTimeout = Timeout.InfiniteTimeSpan },
        TransferValidation = { Upload = { ChecksumAlgorithm = StorageChecksumAlgorithm.MD5 } },
    };

    /// <summary>The client for the identity of the pod. It is reused because it caches the access token.</summary>
    private BlobContainerClient? _identityClient;

    public string Uri { get; } = $"{StoreHttp.CheckUrl(settings.AccountUrl, "azure.accountUrl")}/{settings.Container}";

    public async Task<bool> PutAsync(string key, UploadBody body, bool overwrite, CancellationToken cancellationToken)
    {
        var options = new BlobUploadOptions { Conditions = overwrite ? null : new() { IfNoneMatch = ETag.All } };
        try
        {
            await GetBlob(key).UploadAsync(body.OpenRead(), options, cancellationToken);
            return true;
        }
        catch (RequestFailedException exception)
            when (!overwrite && (exception.ErrorCode is "BlobAlreadyExists" or "ConditionNotMet" || IsLocked(exception)))
        {
            return false;
        }
    }

    public Task<IMultipartUpload> StartUploadAsync(string key, CancellationToken cancellationToken) =>
        Task.FromResult<IMultipartUpload>(new Upload(this, key));

    public async Task<ObjectDownload> GetAsync(string key, long offset, CancellationToken cancellationToken)
    {
        var options = new BlobDownloadOptions { Range = new HttpRange(offset) };
        var blob = (await GetBlob(key).DownloadStreamingAsync(options, cancellationToken)).Value;
        return new ObjectDownload(blob.Content, blob.Details.ContentLength, blob.Details.ETag.ToString());
    }

    public async Task<ListingPage<StoredObject>> ListAsync(ListingQuery query, CancellationToken cancellationToken)
    {
        var page = await GetContainer().GetBlobsAsync(BlobTraits.Metadata, BlobStates.None, query.Prefix, cancellationToken)
            .AsPages(query.PageToken, query.PageSize)
            .FirstAsync(cancellationToken);

        // Accounts with a hierarchical namespace list their directories as blobs.
        var objects =
            from blob in page.Values
            where blob.Metadata?.ContainsKey("hdi_isfolder") != true
            select new StoredObject(blob.Name, blob.Properties.ContentLength ?? 0, blob.Properties.LastModified ?? DateTimeOffset.UtcNow);
        return new([.. objects], page.ContinuationToken);
    }

    /// <summary>
    /// Returns an empty list, because Azure has no API for aborting an upload. It discards uncommitted blocks after a week.
    /// </summary>
    public Task<ListingPage<UnfinishedUpload>> ListUploadsAsync(ListingQuery query, CancellationToken cancellationToken) =>
        Task.FromResult(new ListingPage<UnfinishedUpload>([]));

    public async Task<DeleteOutcome> DeleteAsync(string key, CancellationToken cancellationToken)
    {
        try
        {
            await GetBlob(key).DeleteAsync(cancellationToken: cancellationToken);
        }
        catch (RequestFailedException exception) when (IsLocked(exception))
        {
            return DeleteOutcome.Locked;
        }
        catch (RequestFailedException exception) when (exception.ErrorCode == "BlobNotFound")
        {
        }

        return DeleteOutcome.Deleted;
    }

    public StoreFailure? Classify(Exception exception) => exception switch
    {
        RequestFailedException error => error.ErrorCode switch
        {
            "BlobNotFound" => StoreFailure.ObjectMissing,
            "BlobArchived" or "BlobBeingRehydrated" => StoreFailure.ColdStorage,
            "ContainerNotFound" or "ContainerBeingDeleted" => StoreFailure.BucketMissing,
            "AuthenticationFailed" when error.Message.Contains("Request date header too", StringComparison.Ordinal) =>
                StoreFailure.ClockSkew,
            "Md5Mismatch" => StoreFailure.Unavailable,

            // The SDK reconnects once after an interrupted download, on the condition that the blob has not changed.
            "ConditionNotMet" => StoreFailure.Unavailable,
            _ => IsLocked(error) ? StoreFailure.AccessDenied : StoreHttp.Classify(error.Status),
        },
        AuthenticationFailedException when IsOutage(exception) => StoreFailure.Unavailable,
        AuthenticationFailedException => StoreFailure.AccessDenied,

        // The SDK reports an interrupted download as an AggregateException.
        AggregateException or XmlException => StoreFailure.Unavailable,
        _ => null,
    };

    public void Dispose() => _http.Dispose();

    /// <summary>Azure.Identity wraps every error in one type, including an unreachable token service.</summary>
    private static bool IsOutage(Exception? error) => error switch
    {
        null or CredentialUnavailableException => false,
        HttpRequestException or IOException or System.Net.Sockets.SocketException or OperationCanceledException => true,
        RequestFailedException { Status: 0 or 429 or >= 500 } => true,
        Microsoft.Identity.Client.MsalServiceException { StatusCode: 429 or >= 500 } => true,
        _ => IsOutage(error.InnerException),
    };

    private BlockBlobClient GetBlob(string key) => GetContainer().GetBlockBlobClient(key);

    private BlobContainerClient GetContainer()
    {
        try
        {
            var uri = new Uri(Uri);
            if (secret is null)
                return _identityClient ??= new BlobContainerClient(uri, new DefaultAzureCredential(), _options);
            if (secret.Find(StoreSecretKeys.AzureSasToken) is { } signature)
                return new BlobContainerClient(uri, new AzureSasCredential(signature), _options);
            var key = new StorageSharedKeyCredential(new BlobUriBuilder(uri).AccountName, secret.Read(StoreSecretKeys.AzureAccountKey));
            return new BlobContainerClient(uri, key, _options);
        }
        catch (Exception exception) when (exception is FormatException or ArgumentException)
        {
            throw new ObjectStoreException(StoreFailure.InvalidSettings, $"invalid credentials: {exception.Message}", exception);
        }
    }

    private static bool IsLocked(RequestFailedException exception) =>
        exception.ErrorCode is "BlobImmutableDueToPolicy" or "BlobImmutableDueToLegalHold" or "LeaseIdMissing" or "SnapshotsPresent";

    private sealed class Upload(AzureProvider store, string key) : IMultipartUpload
    {
        // Concurrent uploads of one blob share its uncommitted blocks, so their block IDs must differ.
        private readonly Guid _id = Guid.NewGuid();
        private readonly List<string> _blocks = [];

        public async Task PutPartAsync(PartPosition part, UploadBody body, CancellationToken cancellationToken)
        {
            var block = Convert.ToBase64String(Encoding.ASCII.GetBytes($"{_id:N}{part.Number:D7}"));
            await store.GetBlob(key).StageBlockAsync(block, body.OpenRead(), new BlockBlobStageBlockOptions(), cancellationToken);
            _blocks.Add(block);
        }

        public Task CommitAsync(CancellationToken cancellationToken) =>
            store.GetBlob(key).CommitBlockListAsync(_blocks, new CommitBlockListOptions(), cancellationToken);

        public Task AbortAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
