// SPDX-License-Identifier: Apache-2.0

using System.Net;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;

namespace Raft.ObjectStores;

/// <summary>An S3-compatible server. It listens on the loopback interface unless an address is given.</summary>
public sealed class S3Server : IAsyncDisposable
{
    public const string Region = "us-east-1";

    // The system's Python interpreter. Other interpreters on PATH do not find the Debian packages.
    private const string Python = "/usr/bin/python3";

    private readonly StoreProcess _process;

    private S3Server(StoreProcess process, string accessKeyId, string secretAccessKey)
    {
        (_process, AccessKeyId, SecretAccessKey) = (process, accessKeyId, secretAccessKey);
        Client = new AmazonS3Client(accessKeyId, secretAccessKey, new AmazonS3Config
        {
            ServiceURL = Endpoint,
            AuthenticationRegion = Region,
            ForcePathStyle = true,
            RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
            ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
        });
    }

    public string Endpoint => _process.Endpoint;

    public string AccessKeyId { get; }

    public string SecretAccessKey { get; }

    /// <summary>The S3 client for this server. Uploads to Swift require <c>UseChunkEncoding = false</c>.</summary>
    public IAmazonS3 Client { get; }

    public static async Task<S3Server> StartSwiftAsync(IPAddress? address = null)
    {
        const string User = "test:tester", Secret = "swift-secret";
        var process = new StoreProcess(address);
        var script = Path.Combine(AppContext.BaseDirectory, "swift-server.py");
        await process.StartAsync(Python, [script, process.Folder, process.Host, process.Port, User, Secret]);
        return new S3Server(process, User, Secret);
    }

    /// <summary>Starts MinIO, which verifies signatures and supports conditional writes and Object Lock.</summary>
    public static async Task<S3Server> StartMinioAsync()
    {
        const string User = "minio", Secret = "minio-secret";
        var program = Processes.ToolCache.GetPath("conda-forge/minio/minio", "tests/Shared/ObjectStores/install.sh");
        var process = new StoreProcess(address: null);
        await process.StartAsync(program, ["server", "--address", $"{process.Host}:{process.Port}", $"{process.Folder}/data"], new()
        {
            ["HOME"] = process.Folder,
            ["MINIO_ROOT_USER"] = User,
            ["MINIO_ROOT_PASSWORD"] = Secret,
            ["MINIO_BROWSER"] = "off",
            ["MINIO_UPDATE"] = "off", // otherwise, it asks its vendor for a newer version
        }, readyPath: "/minio/health/cluster");
        return new S3Server(process, User, Secret);
    }

    public static async Task<S3Server> StartMotoAsync(IPAddress? address = null)
    {
        // moto labels its error responses as HTML, which the AWS SDK for .NET does not parse.
        const string Script = "import flask, moto.server; flask.Response.default_mimetype = 'application/xml'; moto.server.main()";
        var packages = StoreProcess.GetInstalled("moto/usr/lib/python3/dist-packages");
        var process = new StoreProcess(address);
        await process.StartAsync(Python, ["-c", Script, "-H", process.Host, "-p", process.Port], new()
        {
            ["PYTHONPATH"] = packages,
            ["AWS_EC2_METADATA_DISABLED"] = "true",
        });
        return new S3Server(process, "moto", "moto-secret");
    }

    public static async Task<S3Server> StartS3rverAsync(IPAddress? address = null)
    {
        var script = StoreProcess.GetInstalled("s3rver/node_modules/s3rver/bin/s3rver.js");
        var process = new StoreProcess(address);

        // s3rver encrypts its continuation tokens with DES, which requires the legacy provider.
        await process.StartAsync(
            "node", ["--openssl-legacy-provider", script, "--silent", "-d", process.Folder, "-a", process.Host, "-p", process.Port]);
        return new S3Server(process, "S3RVER", "S3RVER");
    }

    /// <summary>Creates a bucket with a random name, and returns the name.</summary>
    public async Task<string> CreateBucketAsync(bool objectLock = false)
    {
        var name = $"test-{Guid.NewGuid():N}";
        await Client.PutBucketAsync(new PutBucketRequest { BucketName = name, ObjectLockEnabledForBucket = objectLock ? true : null });
        return name;
    }

    public ValueTask DisposeAsync()
    {
        Client.Dispose();
        return _process.DisposeAsync();
    }
}
