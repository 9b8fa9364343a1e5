// SPDX-License-Identifier: Apache-2.0

using System.IO.Pipelines;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Raft.Protocol.Etcd;
using Raft.Server.Api.Gateway;
using Raft.Server.Calls.Admission.Requests;
using Raft.Server.Limits;

namespace Raft.Fuzzing.Tests.Targets;

/// <summary>
/// Fuzzes the JSON gateway with a request body that arrives in two parts. The first byte selects the message type. Each message is
/// formatted, parsed again, and sent to a method that echoes its request.
/// </summary>
internal sealed class GatewayTarget : IFuzzTarget
{
    private const int BytesMax = 32 * 1024;

    private static readonly LimitTable Limits = new(new());

    private static readonly MessageDescriptor[] Types =
    [
        RangeRequest.Descriptor, PutRequest.Descriptor, TxnRequest.Descriptor, WatchRequest.Descriptor, LeaseGrantRequest.Descriptor,
        AuthRoleGrantPermissionRequest.Descriptor, MemberAddRequest.Descriptor, DowngradeRequest.Descriptor,
    ];

    private static readonly Endpoint Echo = new(EchoAsync, EndpointMetadataCollection.Empty, "echo");

    public string Name => "gateway";

    public long AllocationBytesMax => 64 << 20;

    public IEnumerable<(string Name, byte[] Input)> CreateSeeds()
    {
        yield return ("range", [0, .. """{"key":"a2V5","range_end":"a2V6","limit":"3","sort_order":"DESCEND","keys_only":true}"""u8]);
        yield return ("put", [1, .. """{"key":"a2V5","value":"dmFsdWU=","lease":9007199254740993,"prev_kv":true}"""u8]);
        yield return ("txn", [2, .. """{"compare":[{"key":"a2V5","target":"CREATE","create_revision":"0"}],"success":[{"request_put":{"key":"a2V5","value":"MQ=="}}],"failure":[{"requestTxn":{"success":[{"request_delete_range":{"key":"a2V5"}}]}}]}"""u8]);
        yield return ("watch", [3, .. """{"create_request":{"key":"a2V5","start_revision":7,"filters":["NOPUT",1]}} {"progress_request":{}}"""u8]);
        yield return ("lease", [4, .. """{"TTL":60,"ID":-9223372036854775808}"""u8]);
        yield return ("permission", [5, .. """{"name":"role","perm":{"permType":2,"key":"a2V5"}}"""u8]);
        yield return ("member", [6, .. """{"peerURLs":["http://one:2380","\u0068ttp://two:2380"],"isLearner":false}"""u8]);
        yield return ("downgrade", [7, .. """{"action":"ENABLE","version":"3.4.0"}"""u8]);
        yield return ("empty", [0]);
        yield return ("invalid-surrogate", [5, .. """{"name":"\ud800","\udc00":1}"""u8]);
        yield return ("deep", [2, .. System.Text.Encoding.ASCII.GetBytes(string.Concat(Enumerable.Repeat("""{"success":[{"request_txn":""", 20)) + "{}" + string.Concat(Enumerable.Repeat("}]}", 20)))]);
    }

    public string Run(byte[] input)
    {
        var type = Types[input.Length > 0 ? input[0] % Types.Length : 0];
        try
        {
            return ServeAsync(input[Math.Min(1, input.Length)..], type).GetAwaiter().GetResult();
        }
        catch (RpcException error) when (error.StatusCode is StatusCode.InvalidArgument or StatusCode.ResourceExhausted)
        {
            return $"rejected ({error.StatusCode})";
        }
    }

    private static async Task<string> ServeAsync(byte[] body, MessageDescriptor type)
    {
        var pipe = new Pipe(new PipeOptions(pauseWriterThreshold: 0));
        var half = body.Length / 2;
        await pipe.Writer.WriteAsync(body.AsMemory(0, half));
        using var permit = new FairLimiter(Limits.RequestMemory).CreatePermit(new(new FeatureCollection()));
        using var arriving = new RequestBodyReader(pipe.Reader, permit, Limits.RequestPause, TimeProvider.System);
        await using var values = GatewayJson.ReadValuesAsync(arriving, type, BytesMax).GetAsyncEnumerator();
        var next = values.MoveNextAsync();
        await pipe.Writer.WriteAsync(body.AsMemory(half));
        await pipe.Writer.CompleteAsync();
        var count = 0;
        for (; await next; next = values.MoveNextAsync())
        {
            await ServeAsync(values.Current.ToMessage(type), type);
            count++;
        }

        return count > 0 ? "accepted" : "accepted (no message)";
    }

    private static async Task ServeAsync(IMessage message, MessageDescriptor type)
    {
        var json = JsonResponse.Format(message, isStreamed: false);
        var expected = new JsonFormatter(JsonFormatter.Settings.Default.WithPreserveProtoFieldNames(true)).Format(message);
        if (!JsonNode.DeepEquals(JsonNode.Parse(expected), JsonNode.Parse(json.Span)))
            throw new FuzzFindingException("the JSON differs from that of the protobuf formatter");
        if (!new JsonRequest(new(json), type).ToMessage(type).Equals(message))
            throw new FuzzFindingException("a message is different after formatting and parsing it");
        await using var call = new LocalCall(new DefaultHttpContext(), Echo, "/echo");
        await call.SendAsync(message);
        call.EndSending();
        if (await call.NextAsync(type.Parser) is not { } got || !got.Equals(message) || await call.NextAsync(type.Parser) is not null)
            throw new FuzzFindingException("the method received another message");
    }

    private static async Task EchoAsync(HttpContext context)
    {
        await context.Request.Body.CopyToAsync(context.Response.Body);
        context.Response.AppendTrailer("grpc-status", "0");
    }
}
