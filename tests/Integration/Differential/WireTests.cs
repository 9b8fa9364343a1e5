// SPDX-License-Identifier: Apache-2.0

using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Raft.Differential.Tests.Servers;
using Raft.Differential.Tests.Wire;
using Raft.Processes;
using Raft.Protocol.Etcd;

namespace Raft.Differential.Tests;

/// <summary>Compares bytes, statuses, headers and trailers for requests that client libraries do not send.</summary>
public sealed class WireTests
{
    private const string Kv = "/etcdserverpb.KV/";

    [Fact]
    public async Task Handles_invalid_and_unusual_calls_like_etcd()
    {
        await using var pair = await StartAsync();
        await pair.CompareAsync(async server => (await server.CallAsync(Kv + "NoSuchMethod", new RangeRequest())).WithoutMessage());
        await pair.CompareAsync(
            async server => (await server.CallAsync("/etcdserverpb.NoSuchService/Range", new RangeRequest())).WithoutMessage());
        await pair.CompareAsync(server => server.CallAsync(Kv + "Range", new RangeRequest()));
        await pair.CompareAsync(server => server.CallAsync(Kv + "Put", new PutRequest { Key = Bytes("a"), Value = Bytes("x") }));
        await pair.CompareAsync(server => server.CallAsync(Kv + "Range", new RangeRequest { Key = Bytes("b"), RangeEnd = Bytes("a") }));
        await pair.CompareAsync(server => server.CallAsync(Kv + "Range", new RangeRequest { Key = Bytes("a"), Limit = long.MaxValue }));
        await pair.CompareAsync(
            server => server.CallAsync(Kv + "Put", new PutRequest { Key = Bytes("a"), Value = ByteString.CopyFrom(new byte[1_600_000]) }));
        // Unknown fields are ignored.
        await pair.CompareAsync(server => server.CallAsync(Kv + "Range", new byte[] { 0x0a, 1, (byte)'a', 0xf8, 0x3f, 1 }));
        // The last occurrence of a oneof field replaces the first, so this operation reads "a" without count_only.
        await pair.CompareAsync(
            server => server.CallAsync(Kv + "Txn", new byte[] { 0x12, 9, 0x0a, 2, 0x48, 1, 0x0a, 3, 0x0a, 1, (byte)'a' }));
        await pair.CompareAsync(server => server.CallAsync(Kv + "Range", new RangeRequest { Key = Bytes("a") }, ("hasleader", "true")));
        await pair.CompareAsync(server => server.CallAsync(Kv + "Range", new RangeRequest { Key = Bytes("a") }, ("hasleader", "maybe")));
        await pair.CompareAsync(server => server.CallAsync(Kv + "Range", new RangeRequest { Key = Bytes("a") }, ("token", "unknown.7")));
        Assert.True(pair.Differences.Count == 0, string.Join('\n', pair.Differences));
    }

    [Fact]
    public async Task JSON_gateway_responses_match_etcd()
    {
        await using var pair = await StartAsync();
        foreach (var (path, json) in new[]
        {
            ("kv/put", """{"key":"YQ==","value":"eA=="}"""),
            ("kv/put", """{"key":"YQ==","value":"eA==","prevKv":true}"""),
            ("kv/range", """{"key":"YQ=="}"""),
            ("kv/range", """{"key":"YQ==","limit":"9223372036854775807","sort_order":"DESCEND"}"""),
            ("kv/range", """{"key":"YQ==","sort_order":1,"range_end":"AA=="}"""),
            ("kv/range", "{}"),
            ("kv/range", """{"key":"YQ==","revision":99}"""),
            ("kv/deleterange", """{"key":"bm9uZQ=="}"""),
            ("kv/txn", """{"success":[{"request_put":{"key":"YQ==","value":"eQ=="}}]}"""),
            ("kv/txn", """{"compare":[{"key":"YQ==","result":"EQUAL","target":"VERSION","version":"7"}],"failure":[{"request_range":{"key":"YQ=="}}]}"""),
            ("kv/compaction", """{"revision":"99"}"""),
            ("lease/grant", """{"TTL":"1000","ID":"12"}"""),
            ("lease/timetolive", """{"ID":"13"}"""),
            ("lease/revoke", """{"ID":"13"}"""),
            ("lease/leases", "{}"),
            ("auth/status", "{}"),
            ("auth/authenticate", """{"name":"root","password":"x"}"""),
            ("auth/user/add", """{"name":"","password":"x"}"""),
            ("auth/user/get", """{"name":"nobody"}"""),
        })
        {
            await pair.CompareAsync(server => server.HttpAsync("POST", "/v3/" + path, json), request: $"{path} {json}");
        }

        Assert.True(pair.Differences.Count == 0, string.Join('\n', pair.Differences));
    }

    [Fact]
    public async Task The_health_and_version_endpoints_match_etcd()
    {
        await using var pair = await StartAsync();
        await pair.CompareAsync(async server => (await server.HttpAsync("GET", "/health")).StatusAndBody);
        await pair.CompareAsync(async server => (await server.HttpAsync("GET", "/health?serializable=true")).StatusAndBody);
        foreach (var page in new[]
        {
            "/livez", "/livez?verbose", "/livez/serializable_read", "/readyz", "/readyz?exclude=none", "/readyz/non_learner?verbose",
            "/readyz?verbose=false&exclude=non_learner", // only etcd includes this check in /readyz
            "/readyz?exclude=serializable_read&exclude=data_corruption&exclude=non_learner&verbose", "/readyz/data_corruption",
            "/readyz/serializable_read?verbose",
            "/readyz/linearizable_read?verbose&exclude=linearizable_read",
        })
        {
            // etcd returns the lines in random order.
            await pair.CompareAsync(
                async server => await server.HttpAsync("GET", page) is var response
                    ? $"{response.Status} {string.Join('\n', response.Body.Split('\n').Order(StringComparer.Ordinal))}"
                    : "",
                request: page);
        }

        await pair.CompareAsync(async server => (await server.HttpAsync("GET", "/livez/data_corruption")).Status);
        await pair.CompareAsync(async server => (await server.HttpAsync("GET", "/metrics")).StatusAndHead);
        await pair.CompareAsync(async server => (await server.HttpAsync("GET", "/no/such/page")).Status);
        await pair.CompareAsync(async server => (await server.HttpAsync("POST", "/v3/no/such/method", "{}")).Status);
        await pair.CompareAsync(async server =>
        {
            var version = JsonNode.Parse((await server.HttpAsync("GET", "/version")).Body)!.AsObject();
            // This server also returns its own version.
            version.Remove("raft");
            if (!EtcdRelease.IsAtLeast(3, 6)) version.Remove("storage");
            return version.ToJsonString();
        });
        Assert.True(pair.Differences.Count == 0, string.Join('\n', pair.Differences));
    }

    private static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    private static async Task<RawPair> StartAsync() =>
        new(new(await TestServers.StartEtcdAsync()), new(await TestServers.StartRaftAsync()));

    /// <summary>Sends the same requests to both servers.</summary>
    private sealed class RawPair(RawServer etcd, RawServer raft) : IAsyncDisposable
    {
        public List<string> Differences { get; } = [];

        public async Task CompareAsync<T>(
            Func<RawServer, Task<T>> sendAsync, [CallerArgumentExpression(nameof(sendAsync))] string request = "")
        {
            var (expected, actual) = (await sendAsync(etcd), await sendAsync(raft));
            if (!Equals(expected, actual)) Differences.Add($"{request}\n  etcd: {expected}\n  raft: {actual}");
        }

        public async ValueTask DisposeAsync()
        {
            await etcd.DisposeAsync();
            await raft.DisposeAsync();
        }
    }
}
