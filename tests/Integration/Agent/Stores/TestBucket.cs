// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Azure.Storage;
using Azure.Storage.Blobs;
using Microsoft.Extensions.Logging.Abstractions;
using Raft.Agent.Stores;
using Raft.Agent.Stores.Providers;
using Raft.AgentApi;
using Raft.ObjectStores;

namespace Raft.Agent.Tests.Stores;

/// <summary>An empty bucket on a shared server, and a directory with its credentials.</summary>
internal sealed class TestBucket : IAsyncDisposable
{
    /// <summary>The smallest part size that S3 allows.</summary>
    public const int PartBytes = 5 * 1024 * 1024;

    public static readonly StoreLimits Limits = new() { PartBytes = PartBytes, SilenceTimeout = TimeSpan.FromMinutes(1) };

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("raft-bucket-");
    private readonly StoreKind _kind;

    private string _endpoint = "";
    private StoreFaultProxy? _proxy;

    private TestBucket(StoreKind kind) => _kind = kind;

    public string Name { get; private set; } = $"test-{Guid.NewGuid():N}";

    public StoreSettings Settings => GetSettings(Name);

    public BlobContainerClient? AzureContainer { get; private set; }

    public static async Task<TestBucket> CreateAsync(StoreKind kind, bool objectLock = false)
    {
        var bucket = new TestBucket(kind);
        await bucket.InitializeAsync(objectLock);
        return bucket;
    }

    /// <summary>Returns the settings for a bucket on the same server.</summary>
    public StoreSettings GetSettings(string name)
    {
        var settings = new StoreSettings { CredentialsDirectory = _folder.FullName };
        return _kind switch
        {
            StoreKind.Volume => new() { Volume = new(Path.Combine(_folder.FullName, name)) },
            StoreKind.Azurite => settings with { Azure = new($"{_endpoint}/{AzuriteServer.Account}", name) },
            StoreKind.FakeGcs => settings with { Gcs = new(name) { Endpoint = _endpoint } },
            _ => settings with { S3 = new(name) { Endpoint = _endpoint } },
        };
    }

    public IObjectStore Open(StoreSettings? settings = null, StoreLimits? limits = null) =>
        ObjectStoreFactory.Create(settings ?? Settings, NullLogger.Instance, limits ?? Limits);

    /// <summary>Starts a proxy, which this bucket owns. From then on, <see cref="Settings"/> points to the proxy.</summary>
    public async Task<StoreFaultProxy> StartProxyAsync(X509Certificate2? certificate = null)
    {
        _proxy = await StoreFaultProxy.StartAsync(_endpoint, certificate: certificate);
        _endpoint = _proxy.Endpoint;
        return _proxy;
    }

    /// <summary>Creates or replaces a file in the credentials directory, and returns its path.</summary>
    public string WriteSecret(string key, string value)
    {
        var path = Path.Combine(_folder.FullName, key);
        File.WriteAllText(path, value);
        return path;
    }

    public string CreateKeyFile() => WriteSecret($"{Guid.NewGuid():N}.key", RandomNumberGenerator.GetHexString(64));

    public async ValueTask DisposeAsync()
    {
        if (_proxy is not null)
            await _proxy.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    private async Task InitializeAsync(bool objectLock)
    {
        switch (_kind == StoreKind.Volume ? null : await SharedStoreServers.GetAsync<object>(_kind))
        {
            case S3Server s3:
                (_endpoint, Name) = (s3.Endpoint, await s3.CreateBucketAsync(objectLock));
                WriteSecret(StoreSecretKeys.S3AccessKeyId, s3.AccessKeyId);
                WriteSecret(StoreSecretKeys.S3SecretAccessKey, s3.SecretAccessKey + "\n");
                break;
            case AzuriteServer azurite:
                _endpoint = azurite.Endpoint;
                WriteSecret(StoreSecretKeys.AzureAccountKey, azurite.AccountKey);
                AzureContainer = new BlobContainerClient(
                    new Uri($"{_endpoint}/{AzuriteServer.Account}/{Name}"),
                    new StorageSharedKeyCredential(AzuriteServer.Account, azurite.AccountKey),
                    new BlobClientOptions(BlobClientOptions.ServiceVersion.V2024_08_04));
                await AzureContainer.CreateAsync();
                break;
            case FakeGcsServer gcs:
                (_endpoint, Name) = (gcs.Endpoint, gcs.CreateBucket());
                WriteSecret(StoreSecretKeys.GcsServiceAccountKey, gcs.ServiceAccountKey);
                break;
            default:
                _folder.CreateSubdirectory(Name);
                break;
        }
    }
}
