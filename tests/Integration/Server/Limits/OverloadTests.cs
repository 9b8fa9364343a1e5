// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Raft.Protocol.Etcd;

namespace Raft.Server.Tests.Limits;

/// <summary>
/// Verifies that an overloaded member rejects requests, stays within its memory limit, and keeps all acknowledged writes.
/// </summary>
public sealed class OverloadTests
{
    private const int Channels = 20;
    private const long HeapBytesMax = 768L << 20;
    private const long ResidentBytesMax = 1024L << 20;

    /// <summary>A server with a heap limit, as in a container, where the runtime caps the heap at 75% of the memory limit.</summary>
    /// <remarks>The limit is hexadecimal. The native runtime ignores a value that has the 0x prefix.</remarks>
    private static readonly ServerProgram LimitedHeap =
        ServerProgram.Raft with { Variables = new Dictionary<string, string> { ["DOTNET_GCHeapHardLimit"] = $"{HeapBytesMax:x}" } };

    /// <summary>On most machines, this load makes the leader miss heartbeats. Clients must then receive a meaningful error.</summary>
    [Fact]
    public async Task Responds_to_ten_thousand_concurrent_requests()
    {
        await using var cluster = await LocalCluster.StartAsync(3);
        var responses = await PutAtOnceAsync(await cluster.WaitForLeaderAsync(), requests: 10_000, valueBytes: 100);
        await CheckAsync(cluster, responses);
        Assert.Contains(Status.DefaultSuccess, responses);
    }

    /// <summary>The test causes a quorum loss, so that no request completes and pending requests pile up.</summary>
    [Fact]
    public async Task Rejects_requests_before_memory_is_exhausted()
    {
        await using var cluster = await LocalCluster.StartAsync(LimitedHeap, size: 3);
        var leader = await cluster.WaitForLeaderAsync();
        var others = cluster.Members.Where(member => member != leader).ToList();
        foreach (var other in others) await other.Process!.SuspendAsync();
        var rejected = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var putting = PutAtOnceAsync(leader, requests: 1_000, valueBytes: 400_000, rejected);
        await Task.WhenAny(rejected.Task, putting);
        foreach (var other in others) await other.Process!.ResumeAsync();

        var responses = await putting;
        Assert.Contains(responses, static response => response.StatusCode == StatusCode.ResourceExhausted);
        Assert.InRange(leader.Process!.PeakResidentBytes, 1, ResidentBytesMax);
        await CheckAsync(cluster, responses);
    }

    /// <summary>
    /// Sixty 40 MB responses are several times larger than the available memory. If a client reads none of them, none is refused, each
    /// holds at most a part, and small requests still succeed.
    /// </summary>
    [Fact]
    public async Task Limits_the_memory_for_responses_that_clients_do_not_read()
    {
        await using var cluster = await LocalCluster.StartAsync(LimitedHeap);
        var member = cluster.Members[0];
        var client = new KV.KVClient(cluster.GetChannel(member));
        for (var number = 0; number < 40; number++)
            await client.PutAsync(new() { Key = Key(number), Value = UnsafeByteOperations.UnsafeWrap(new byte[1_000_000]) });

        using var http = new HttpClient { Timeout = Timeout.InfiniteTimeSpan };
        var everything = new RangeRequest { Key = Key(0), RangeEnd = ByteString.CopyFromUtf8("l") };
        var lists = Enumerable.Range(0, 60).Select(_ => SendAsync(http, member, everything)).ToList();
        await Task.WhenEach(lists).Take(20).CountAsync(TestContext.Current.CancellationToken);
        Assert.Single((await client.RangeAsync(new() { Key = Key(7) })).Kvs);
        Assert.InRange(member.Process!.PeakResidentBytes, 1, ResidentBytesMax);

        await foreach (var list in Task.WhenEach(lists))
        {
            using var response = await list;
            Assert.False(response.Headers.Contains("grpc-status"));
        }

        using var channel = GrpcChannel.ForAddress(member.ClientUrl, new GrpcChannelOptions { MaxReceiveMessageSize = null });
        var unlimited = new KV.KVClient(channel);
        await LocalCluster.WaitUntilAsync(
            "memory is available again", member, async () => (await unlimited.RangeAsync(everything)).Count == 40);
    }

    [Fact]
    public async Task Rejects_a_single_read_whose_response_would_exhaust_the_memory()
    {
        await using var cluster = await LocalCluster.StartAsync(LimitedHeap);
        var client = new KV.KVClient(cluster.GetChannel(cluster.Members[0]));
        for (var number = 0; number < 10; number++)
            await client.PutAsync(new() { Key = Key(number), Value = UnsafeByteOperations.UnsafeWrap(new byte[1_000_000]) });
        var everything = new RequestOp { RequestRange = new() { Key = Key(0), RangeEnd = ByteString.CopyFromUtf8("l") } };

        var error = await Assert.ThrowsAsync<RpcException>(
            () => client.TxnAsync(new() { Success = { Enumerable.Repeat(everything, 128) } }).ResponseAsync);

        Assert.Equal(StatusCode.ResourceExhausted, error.StatusCode);
        Assert.Contains("would need more than 256 MiB", error.Status.Detail, StringComparison.Ordinal);
        Assert.Equal(1, (await client.RangeAsync(new() { Key = Key(7), KeysOnly = true })).Count);
    }

    /// <summary>One copy of the event for each stream would be almost twice as large as the available memory.</summary>
    [Fact]
    public async Task Does_not_copy_a_large_event_for_each_watch_stream()
    {
        const int Streams = 1_000;
        await using var cluster = await LocalCluster.StartAsync(LimitedHeap);
        var member = cluster.Members[0];
        var channel = cluster.GetChannel(member);
        var streams = await Task.WhenAll(Enumerable.Range(0, Streams).Select(async _ =>
        {
            var stream = new Watch.WatchClient(channel).Watch();
            await stream.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = Key(0) } });
            Assert.True(await stream.ResponseStream.MoveNext(TestContext.Current.CancellationToken));
            return stream;
        }));
        var value = UnsafeByteOperations.UnsafeWrap(System.Security.Cryptography.RandomNumberGenerator.GetBytes(1_400_000));

        await new KV.KVClient(channel).PutAsync(new() { Key = Key(0), Value = value });

        foreach (var stream in streams.Where(static (_, number) => number % 50 == 49))
        {
            Assert.True(await stream.ResponseStream.MoveNext(TestContext.Current.CancellationToken));
            Assert.Equal(value, Assert.Single(stream.ResponseStream.Current.Events).Kv.Value);
        }

        Assert.InRange(member.Process!.PeakResidentBytes, 1, ResidentBytesMax);
        foreach (var stream in streams) stream.Dispose();
    }

    /// <summary>Sends a range request and returns once the response headers arrive, without reading the body.</summary>
    private static Task<HttpResponseMessage> SendAsync(HttpClient http, LocalMember member, RangeRequest range)
    {
        byte[] message = [0, 0, 0, 0, (byte)range.CalculateSize(), .. range.ToByteArray()];
        var request = new HttpRequestMessage(HttpMethod.Post, $"{member.ClientUrl}/etcdserverpb.KV/Range")
        {
            Version = System.Net.HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new ByteArrayContent(message) { Headers = { ContentType = new("application/grpc") } },
        };
        return http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
    }

    private static async Task<Status[]> PutAtOnceAsync(
        LocalMember member, int requests, int valueBytes, TaskCompletionSource? rejected = null)
    {
        var channels = Enumerable.Range(0, Channels).Select(_ => GrpcChannel.ForAddress(member.ClientUrl)).ToList();
        var clients = channels.ConvertAll(static channel => new KV.KVClient(channel));
        var value = UnsafeByteOperations.UnsafeWrap(new byte[valueBytes]);
        var responses = await Task.WhenAll(Enumerable.Range(0, requests).Select(async number =>
        {
            try
            {
                await clients[number % Channels].PutAsync(
                    new() { Key = Key(number), Value = value }, deadline: DateTime.UtcNow.AddMinutes(2));
                return Status.DefaultSuccess;
            }
            catch (RpcException error)
            {
                if (error.StatusCode == StatusCode.ResourceExhausted)
                {
                    Assert.Matches("^etcdserver: too many requests$|^raftserver: not enough memory for this request", error.Status.Detail);
                    rejected?.TrySetResult();
                }

                return new(error.StatusCode, error.Status.Detail);
            }
        }));
        channels.ForEach(static channel => channel.Dispose());
        return responses;
    }

    /// <summary>Checks that the cluster accepts writes again and has kept all acknowledged writes.</summary>
    private static async Task CheckAsync(LocalCluster cluster, Status[] responses)
    {
        Assert.DoesNotContain(
            responses,
            static response => response.StatusCode is not (StatusCode.OK or StatusCode.ResourceExhausted or StatusCode.Unavailable));
        var member = await cluster.WaitForLeaderAsync();
        var client = new KV.KVClient(cluster.GetChannel(member));
        await LocalCluster.WaitUntilAsync(
            "the member accepts writes", member, async () => (await client.PutAsync(new() { Key = Key(0) })).Header.Revision > 0);
        var all = await client.RangeAsync(new() { Key = Key(0), RangeEnd = ByteString.CopyFromUtf8("l"), KeysOnly = true });
        var present = all.Kvs.Select(static pair => pair.Key).ToHashSet();
        for (var number = 0; number < responses.Length; number++)
            if (responses[number].StatusCode == StatusCode.OK) Assert.Contains(Key(number), present);
    }

    private static ByteString Key(int number) => ByteString.CopyFromUtf8($"key/{number:d6}");
}
