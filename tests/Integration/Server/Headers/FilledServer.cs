// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Server.Tests.Headers;

/// <summary>A server with 2 MB under one prefix, lease and quota, so that a list has several parts. Watches fragment at 20 kB.</summary>
public sealed class FilledServer : IAsyncLifetime
{
    public const long SharedLease = 7;
    public const int Keys = 500;

    private InProcessServer _server = null!;
    private GrpcChannel _channel = null!;
    private HttpClient _http = null!;

    public static RangeRequest All => new() { Key = ByteString.CopyFromUtf8("k"), RangeEnd = ByteString.CopyFromUtf8("l") };

    public static ByteString KeyOf(int number) => ByteString.CopyFromUtf8($"k{number:000}");

    /// <summary>Odd keys have large values.</summary>
    public static PutRequest PutOf(int key) =>
        new() { Key = KeyOf(key), Value = ByteString.CopyFrom(new byte[key % 2 == 0 ? 10 : 8_000]), Lease = SharedLease };

    public CallInvoker Connect(bool usesJson = false) => usesJson ? new GatewayInvoker(_http) : _channel.CreateCallInvoker();

    public async ValueTask InitializeAsync()
    {
        _server = await InProcessServer.StartAsync("--max-request-bytes=20000");
        _channel = GrpcChannel.ForAddress(_server.ClientUrl);
        _http = GatewayInvoker.CreateClient(_server.ClientUrl);
        await new Lease.LeaseClient(_channel).LeaseGrantAsync(new() { ID = SharedLease, TTL = 3_600 });
        await new Tenants.TenantsClient(_channel).SetQuotaAsync(new() { Quota = new() { Prefix = All.Key, Keys = Keys } });
        var kv = new KV.KVClient(_channel);
        await Task.WhenAll(Enumerable.Range(0, Keys).Select(key => kv.PutAsync(PutOf(key)).ResponseAsync));
    }

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        _channel.Dispose();
        await _server.DisposeAsync();
    }
}
