// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Binary;
using System.Net;
using Google.Protobuf;
using Grpc.AspNetCore.Server;
using Grpc.Core;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Raft.Protocol.Etcd;

namespace Raft.Server.Tests.Limits;

/// <summary>Verifies that the server rejects malformed requests with the same status codes as etcd.</summary>
public sealed class MalformedRequestTests(EmptyCluster empty)
{
    private static readonly byte[] Undecodable = Frame(0, 3, 0x0a, 0xff, 0xff);
    private static readonly byte[] Incomplete = Frame(0, 1000, 0x0a);
    private static readonly byte[] UnknownFlag = Frame(2, 2, 0x0a, 0);
    private static readonly byte[] WithoutEncoding = Frame(1, 2, 0x0a, 0);
    private static readonly byte[] LargerThanLimit = Frame(0, 4 * 1024 * 1024, 0x0a);
    private static readonly byte[] LargerThanInt = Frame(0, uint.MaxValue, 0x0a);

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Unary_and_streaming_methods_reject_malformed_requests()
    {
        await using var cluster = await LocalCluster.StartAsync(1);
        var url = cluster.Members[0].ClientUrl;
        using var http = CreateHttp2Client();
        foreach (var method in new[]
        {
            "etcdserverpb.KV/Put", "etcdserverpb.Maintenance/Status", "etcdserverpb.Maintenance/Snapshot", "grpc.health.v1.Health/Watch",
            "etcdserverpb.Watch/Watch", "etcdserverpb.Lease/LeaseKeepAlive",
        })
        {
            foreach (var body in new[] { Undecodable, Incomplete, UnknownFlag, WithoutEncoding })
            {
                Assert.Equal((method, body, StatusCode.Internal), (method, body, await CallAsync(http, $"{url}/{method}", body)));
            }

            foreach (var body in new[] { LargerThanLimit, LargerThanInt })
            {
                Assert.Equal((method, body, StatusCode.ResourceExhausted), (method, body, await CallAsync(http, $"{url}/{method}", body)));
            }
        }

        Assert.DoesNotContain("failed unexpectedly", cluster.Members[0].Process!.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Methods_that_keep_unknown_fields_reject_large_requests()
    {
        var cluster = await empty.GetAsync();
        await using var server = await InProcessServer.StartAsync();
        using var http = CreateHttp2Client();
        byte[] unknownField = [0x78, 1];
        var body = Frame(0, 2048, [.. Enumerable.Repeat(unknownField, 1024).SelectMany(bytes => bytes)]);
        var methods = server.Application.Services.GetRequiredService<EndpointDataSource>().Endpoints
            .Select(endpoint => endpoint.Metadata.GetMetadata<GrpcMethodMetadata>())
            .OfType<GrpcMethodMetadata>()
            .Where(call => !call.ServiceType.BaseType!.Assembly.FullName!.StartsWith("Raft.", StringComparison.Ordinal))
            .Select(call => call.Method)
            .ToList();

        Assert.NotEmpty(methods);
        foreach (var method in methods.Select(method => method.FullName))
        {
            var status = await CallAsync(http, cluster.Members[0].ClientUrl + method, body);
            Assert.Equal((method, StatusCode.ResourceExhausted), (method, status));
        }
    }

    [Fact]
    public void All_methods_discard_unknown_request_fields()
    {
        byte[] unknownField = [0xf8, 0x3f, 1];
        var methods = typeof(KV).Assembly.GetExportedTypes()
            .Select(type => type.GetProperty("Descriptor")?.GetValue(null))
            .OfType<Google.Protobuf.Reflection.ServiceDescriptor>()
            .SelectMany(service => service.Methods)
            .ToList();

        Assert.NotEmpty(methods);
        Assert.All(methods, method => Assert.Equal(0, method.InputType.Parser.ParseFrom(unknownField).CalculateSize()));
    }

    [Fact]
    public void Unknown_fields_in_transaction_operations_are_discarded()
    {
        byte[] putWithUnknownGroup = [0x12, 4, 0x12, 2, 0x7b, 0x7c];

        Assert.Equal(new PutRequest(), TxnRequest.Parser.ParseFrom(putWithUnknownGroup).Success[0].RequestPut);
    }

    [Fact]
    public void The_cost_of_parsing_a_repeated_oneof_field_is_linear()
    {
        var transaction = new RequestOp { RequestTxn = new() { Success = { new RequestOp() } } };
        var watch = new WatchRequest { CreateRequest = new() { Filters = { WatchCreateRequest.Types.FilterType.Nodelete } } };

        Assert.All<IMessage>([transaction, watch], message =>
        {
            Assert.Equal(message, message.Descriptor.Parser.ParseFrom(Repeat(message, 2)));
            Assert.InRange(MeasureAllocatedBytes(message, 2_000), 1, 2.2 * MeasureAllocatedBytes(message, 1_000));
        });

        static byte[] Repeat(IMessage message, int count) =>
            [.. Enumerable.Repeat(message.ToByteArray(), count).SelectMany(bytes => bytes)];

        static double MeasureAllocatedBytes(IMessage message, int count)
        {
            var encoded = Repeat(message, count);
            var before = GC.GetAllocatedBytesForCurrentThread();
            message.Descriptor.Parser.ParseFrom(encoded);
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    private static HttpClient CreateHttp2Client() =>
        new() { DefaultRequestVersion = HttpVersion.Version20, DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact };

    private static byte[] Frame(byte flag, uint announced, params byte[] message)
    {
        var frame = new byte[5 + message.Length];
        frame[0] = flag;
        BinaryPrimitives.WriteUInt32BigEndian(frame.AsSpan(1), announced);
        message.CopyTo(frame, 5);
        return frame;
    }

    private static async Task<StatusCode> CallAsync(HttpClient http, string url, byte[] body)
    {
        using var content = new ByteArrayContent(body);
        content.Headers.ContentType = new("application/grpc");
        using var response = await http.PostAsync(new Uri(url), content, Stop);
        await response.Content.ReadAsByteArrayAsync(Stop);
        var status = response.Headers.Concat(response.TrailingHeaders).First(header => header.Key == "grpc-status");
        return Enum.Parse<StatusCode>(status.Value.Single());
    }
}
