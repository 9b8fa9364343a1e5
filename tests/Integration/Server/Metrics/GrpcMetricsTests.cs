// SPDX-License-Identifier: Apache-2.0

using System.Net;
using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;
using LockClient = Raft.Protocol.Etcd.Locks.Lock.LockClient;

namespace Raft.Server.Tests.Metrics;

/// <summary>Verifies that every client call is counted exactly once, regardless of its outcome.</summary>
public sealed class GrpcMetricsTests
{
    private const string Put = "grpc_method=\"Put\",grpc_service=\"etcdserverpb.KV\",grpc_type=\"unary\"";
    private const string WatchMethod = "grpc_method=\"Watch\",grpc_service=\"etcdserverpb.Watch\",grpc_type=\"bidi_stream\"";
    private const string LockMethod = "grpc_method=\"Lock\",grpc_service=\"v3lockpb.Lock\",grpc_type=\"unary\"";

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Calls_that_are_rejected_early_are_counted()
    {
        await using var cluster = await LocalCluster.StartAsync(1, "--max-open-calls=1");
        var member = cluster.Members[0];
        var channel = cluster.GetChannel(member);
        using (var watch = await WatchAsync(new(channel)))
        {
            var rejected = await Assert.ThrowsAsync<RpcException>(
                () => new KV.KVClient(channel).PutAsync(new() { Key = ByteString.CopyFromUtf8("a") }).ResponseAsync);
            Assert.Equal(StatusCode.ResourceExhausted, rejected.StatusCode);
            using var http = new HttpClient();
            using var response = await http.PostAsync(
                new Uri(member.ClientUrl + "/v3/kv/put"), new StringContent("""{"key":"YQ=="}"""), Stop);
            Assert.Equal(HttpStatusCode.TooManyRequests, response.StatusCode);
        }

        await EndedAsync(member, WatchMethod, "Canceled");
        var metrics = await EndedAsync(member, Put, "ResourceExhausted", count: 2);
        Assert.Equal(2, metrics[$"grpc_server_started_total{{{Put}}}"]);
        Assert.Equal(2, metrics[$"grpc_server_handling_seconds_count{{{Put}}}"]);
        Assert.Equal(0, metrics[$"grpc_server_msg_sent_total{{{Put}}}"]);
    }

    [Fact]
    public async Task Malformed_requests_expired_deadlines_and_unary_cancellations_are_counted()
    {
        await using var cluster = await LocalCluster.StartAsync(1);
        var member = cluster.Members[0];
        var channel = cluster.GetChannel(member);
        var invoker = channel.CreateCallInvoker();
        await Assert.ThrowsAsync<RpcException>(() => CallAsync(invoker, "etcdserverpb.KV", "Put", [10, 100]));
        await EndedAsync(member, Put, "Internal");

        var locks = new LockClient(channel);
        var name = ByteString.CopyFromUtf8("lock");
        var lease = await new Lease.LeaseClient(channel).LeaseGrantAsync(new() { TTL = 600 }, cancellationToken: Stop);
        await locks.LockAsync(new() { Name = name, Lease = lease.ID }, cancellationToken: Stop);
        var other = await new Lease.LeaseClient(channel).LeaseGrantAsync(new() { TTL = 600 }, cancellationToken: Stop);
        await Assert.ThrowsAsync<RpcException>(
            () => locks.LockAsync(new() { Name = name, Lease = other.ID }, deadline: DateTime.UtcNow.AddSeconds(0.3)).ResponseAsync);
        await EndedAsync(member, LockMethod, "DeadlineExceeded");

        using (locks.LockAsync(new() { Name = name, Lease = other.ID }, cancellationToken: Stop))
        {
            await LocalCluster.WaitUntilAsync("the call has started", member, async () =>
                (await Scrape.ReadAsync(member.MetricsUrl))[$"grpc_server_started_total{{{LockMethod}}}"] == 3);
        }

        await EndedAsync(member, LockMethod, "Canceled");
    }

    [Fact]
    public async Task Clients_cannot_create_arbitrary_time_series()
    {
        await using var cluster = await LocalCluster.StartAsync(1);
        var member = cluster.Members[0];
        var before = await Scrape.ReadAsync(member.MetricsUrl);
        var invoker = cluster.GetChannel(member).CreateCallInvoker();

        foreach (var (service, method) in new[] { ("etcdserverpb.KV", "Steal"), ("unknown.Service", "Put") })
        {
            var unknown = await Assert.ThrowsAsync<RpcException>(() => CallAsync(invoker, service, method, []));
            Assert.Equal(StatusCode.Unimplemented, unknown.StatusCode);
        }

        await CallAsync(invoker, "etcdserverpb.KV", "Put", new PutRequest { Key = ByteString.CopyFromUtf8("a") }.ToByteArray());
        var after = await EndedAsync(member, Put, "OK");

        // The runtime adds a series at the first use of each listener and exception type.
        Assert.All(after.Samples.Keys.Except(before.Samples.Keys), series => Assert.Matches("^(kestrel_|dotnet_exceptions_)", series));
        Assert.All(after.Samples.Keys, series => Assert.DoesNotMatch("Steal|unknown.Service", series));
    }

    private static async Task<AsyncDuplexStreamingCall<WatchRequest, WatchResponse>> WatchAsync(Watch.WatchClient client)
    {
        var call = client.Watch(cancellationToken: Stop);
        await call.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = ByteString.CopyFromUtf8("a") } }, Stop);
        Assert.True(await call.ResponseStream.MoveNext(Stop));
        return call;
    }

    /// <summary>Waits until the given number of calls have completed with a status code, and returns the metrics.</summary>
    private static async Task<Scrape> EndedAsync(LocalMember member, string method, string code, int count = 1)
    {
        Scrape? metrics = null;
        await LocalCluster.WaitUntilAsync($"a call has ended with {code}", member, async () =>
            (metrics = await Scrape.ReadAsync(member.MetricsUrl))[$"grpc_server_handled_total{{grpc_code=\"{code}\",{method}}}"] == count);
        return metrics!;
    }

    private static async Task<byte[]> CallAsync(CallInvoker invoker, string service, string method, byte[] request)
    {
        var bytes = Marshallers.Create(static (byte[] value) => value, static value => value);
        return await invoker.AsyncUnaryCall(
            new Method<byte[], byte[]>(MethodType.Unary, service, method, bytes, bytes), host: null, new(cancellationToken: Stop), request);
    }
}
