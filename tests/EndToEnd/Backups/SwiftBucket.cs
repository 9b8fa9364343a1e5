// SPDX-License-Identifier: Apache-2.0

using System.Net;
using Amazon.S3.Model;
using Raft.ObjectStores;

namespace Raft.EndToEnd.Tests.Backups;

/// <summary>A bucket that pods reach through a fault proxy. Tests access its objects directly.</summary>
internal sealed class SwiftBucket(S3Server server, StoreFaultProxy proxy, string name) : IAsyncDisposable
{
    public StoreFaultProxy Proxy => proxy;

    public string StoreSpec => $$"""s3: {bucket: {{name}}, credentialsSecretRef: {name: swift}, endpoint: "{{proxy.Endpoint}}"}""";

    public string SecretManifest =>
        $$"""
        apiVersion: v1
        kind: Secret
        metadata: {name: swift, namespace: {{EndToEndEnvironment.Namespace}}}
        stringData: {AWS_ACCESS_KEY_ID: "{{server.AccessKeyId}}", AWS_SECRET_ACCESS_KEY: "{{server.SecretAccessKey}}"}
        """;

    public static async Task<SwiftBucket> CreateAsync(S3Server server, IPAddress address) =>
        new(server, await StoreFaultProxy.StartAsync(server.Endpoint, address), await server.CreateBucketAsync());

    public async Task<int> CountManifestsAsync() =>
        (await server.Client.ListObjectsV2Async(new ListObjectsV2Request { BucketName = name })).S3Objects?
            .Count(stored => stored.Key.EndsWith("/manifest.json", StringComparison.Ordinal)) ?? 0;

    public async Task<byte[]> ReadAsync(string key)
    {
        using var response = await server.Client.GetObjectAsync(name, key);
        using var content = new MemoryStream();
        await response.ResponseStream.CopyToAsync(content);
        return content.ToArray();
    }

    public Task WriteAsync(string key, byte[] content) => server.Client.PutObjectAsync(
        new PutObjectRequest { BucketName = name, Key = key, InputStream = new MemoryStream(content), UseChunkEncoding = false });

    public ValueTask DisposeAsync() => proxy.DisposeAsync();
}
