// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Binary;
using System.Diagnostics;
using System.Net;
using Google.Protobuf;
using Raft.Protocol.Etcd;

namespace Raft.Server.Tests.Services;

/// <summary>Verifies that the fast path responds like gRPC for ASP.NET Core. The content type selects the path.</summary>
public sealed class UnaryFastPathTests(EmptyCluster empty) : IDisposable
{
    private const string FastPath = "application/grpc";
    private const string GeneralPath = MethodCaller.GeneralPath;

    private static readonly ByteString Key = ByteString.CopyFromUtf8("key");

    private readonly HttpClient _http =
        new() { DefaultRequestVersion = HttpVersion.Version20, DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact };

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public void Dispose() => _http.Dispose();

    [Fact]
    public async Task Both_paths_send_the_same_headers_messages_and_trailers()
    {
        await using var cluster = await LocalCluster.StartAsync(1);
        var member = cluster.Members[0];
        var kv = new KV.KVClient(cluster.GetChannel(member));
        var range = Frame(new RangeRequest { Key = Key });

        await AssertSameAsync(member, 0, "DeleteRange", Frame(new DeleteRangeRequest { Key = Key }));
        await AssertSameAsync(member, 0, "Txn", Frame(new TxnRequest()));
        await AssertSameAsync(member, 3, "Put", Frame(new PutRequest()));
        await AssertSameAsync(member, 5, "Put", Frame(new PutRequest { Key = Key, Lease = 1 }));
        await AssertSameAsync(member, 11, "Range", Frame(new RangeRequest { Key = Key, Revision = 100 }));
        await AssertSameAsync(member, 3, "Range", range, ("raft-session", "1"));
        await AssertSameAsync(member, 0, "Range", range, ("grpc-encoding", "unknown"), ("grpc-accept-encoding", "gzip"));
        foreach (var malformed in new byte[][] { [], [0], range[..^1], [.. range, .. range], [0, 0, 0, 0, 1, 0xff] })
        {
            await AssertSameAsync(member, 13, "Range", malformed);
        }

        foreach (var timeout in new[] { "1H", "-1S", "soon", "99999999H", "2000000000S" })
        {
            await AssertSameAsync(member, 0, "Range", range, ("grpc-timeout", timeout));
        }

        foreach (var valueBytes in new[] { 0, 4000, 4096, 100_000 })
        {
            await kv.PutAsync(new() { Key = Key, Value = ByteString.CopyFrom(new byte[valueBytes]) }, cancellationToken: Stop);
            await AssertSameAsync(member, 0, "Range", range);
        }

        // The fast path encodes a large response in parts.
        for (var number = 0; number < 30; number++)
        {
            var put = new PutRequest { Key = ByteString.CopyFromUtf8($"key{number}"), Value = ByteString.CopyFrom(new byte[100_000]) };
            await kv.PutAsync(put, cancellationToken: Stop);
        }

        foreach (var limit in new[] { 0, 18, 19 })
        {
            var request = new RangeRequest { Key = Key, RangeEnd = ByteString.CopyFromUtf8("l"), Limit = limit };
            await AssertSameAsync(member, 0, "Range", Frame(request));
        }
    }

    /// <summary>Only the fast path sends a list in parts, so the status shows which path a content type takes.</summary>
    [Fact]
    public async Task A_list_can_exceed_the_memory_for_a_response_unless_the_content_type_names_another_codec()
    {
        await using var cluster = await LocalCluster.StartAsync(1, "--memory-limit=256MiB");
        var member = cluster.Members[0];
        var kv = new KV.KVClient(cluster.GetChannel(member));
        var value = ByteString.CopyFrom(new byte[1_000_000]);
        for (var number = 0; number < 60; number++)
        {
            await kv.PutAsync(new() { Key = ByteString.CopyFromUtf8($"key{number}"), Value = value }, cancellationToken: Stop);
        }

        Assert.Equal("0", await ListAsync(FastPath));
        Assert.Equal("0", await ListAsync("application/grpc+proto"));
        Assert.Equal("0", await ListAsync("Application/GRPC+Proto"));
        Assert.Equal("8", await ListAsync(GeneralPath));

        async Task<string> ListAsync(string contentType)
        {
            using var content = new ByteArrayContent(Frame(new RangeRequest { Key = Key, RangeEnd = ByteString.CopyFromUtf8("l") }));
            content.Headers.Add("content-type", contentType);
            using var response = await _http.PostAsync(new Uri($"{member.ClientUrl}/etcdserverpb.KV/Range"), content, Stop);
            return response.Headers.Concat(response.TrailingHeaders).Single(static field => field.Key == "grpc-status").Value.Single();
        }
    }

    [Fact]
    public async Task Both_paths_enforce_the_deadline_and_count_expired_calls()
    {
        const string Expired = """
            grpc_server_handled_total{grpc_code="DeadlineExceeded",grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary"}
            """;
        await using var cluster = await LocalCluster.StartAsync(2);
        var member = cluster.Members[0];
        await cluster.Members[1].Process!.SuspendAsync();

        await AssertSameAsync(member, 4, "Range", Frame(new RangeRequest { Key = Key }), ("grpc-timeout", "20m"));

        await cluster.Members[1].Process!.ResumeAsync();
        await LocalCluster.WaitUntilAsync(
            "both calls are counted", member, async () => (await Scrape.ReadAsync(member.MetricsUrl))[Expired] == 2);
    }

    /// <summary>etcd's Go client resends a write that gets DEADLINE_EXCEEDED before its own deadline.</summary>
    [Theory]
    [InlineData(FastPath)]
    [InlineData(GeneralPath)]
    public async Task A_write_never_expires_early(string path)
    {
        await using var cluster = await LocalCluster.StartAsync(2);
        var url = new Uri($"{cluster.Members[0].ClientUrl}/etcdserverpb.KV/Put");
        await cluster.Members[1].Process!.SuspendAsync();

        for (var timeoutMs = 10; timeoutMs < 50; timeoutMs++)
        {
            var started = Stopwatch.GetTimestamp();
            var response = await CallAsync(
                url, Frame(new PutRequest { Key = Key }), [("content-type", path), ("grpc-timeout", $"{timeoutMs}m")]);

            Assert.InRange(Stopwatch.GetElapsedTime(started), TimeSpan.FromMilliseconds(timeoutMs), TimeSpan.MaxValue);
            Assert.Contains("grpc-status: 4", response);
        }
    }

    [Fact]
    public async Task A_write_that_was_sent_after_its_deadline_has_no_effect()
    {
        var cluster = await empty.GetAsync();

        await AssertSameAsync(cluster.Members[0], 4, "Put", Frame(new PutRequest { Key = Key }), ("grpc-timeout", "0n"));

        var kv = new KV.KVClient(cluster.GetChannel(cluster.Members[0]));
        Assert.Empty((await kv.RangeAsync(new() { Key = Key }, cancellationToken: Stop)).Kvs);
    }

    private static byte[] Frame(IMessage message)
    {
        byte[] frame = [0, 0, 0, 0, 0, .. message.ToByteArray()];
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(1), message.CalculateSize());
        return frame;
    }

    private async Task AssertSameAsync(LocalMember member, int code, string method, byte[] body, params (string, string)[] metadata)
    {
        var url = new Uri($"{member.ClientUrl}/etcdserverpb.KV/{method}");
        var expected = await CallAsync(url, body, [("content-type", GeneralPath), .. metadata]);

        Assert.Contains($"grpc-status: {code}", expected);
        Assert.Equal(expected, await CallAsync(url, body, [("content-type", FastPath), .. metadata]));
    }

    private async Task<string[]> CallAsync(Uri url, byte[] body, (string Name, string Value)[] headers)
    {
        using var content = new ByteArrayContent(body);
        Array.ForEach(headers, header => content.Headers.Add(header.Name, header.Value));
        using var response = await _http.PostAsync(url, content, Stop);
        response.Headers.Date = null;
        var message = Convert.ToHexString(await response.Content.ReadAsByteArrayAsync(Stop));
        return $"{response.StatusCode}\n{response.Headers}{response.Content.Headers}{message}\n{response.TrailingHeaders}".Split('\n');
    }
}
