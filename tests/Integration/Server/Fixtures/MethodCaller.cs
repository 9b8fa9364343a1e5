// SPDX-License-Identifier: Apache-2.0

using System.Collections;
using System.Text;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Grpc.Net.Client;
using Raft.Protocol.Etcd;
using Raft.Protocol.Etcd.Elections;
using Raft.Server.Api.Gateway;
using Raft.Server.Calls.Methods;
using ServiceDescriptor = Google.Protobuf.Reflection.ServiceDescriptor;

namespace Raft.Server.Tests.Fixtures;

/// <summary>Calls any method of the table through each of its entries. Each value and password in the request is a secret.</summary>
internal sealed class MethodCaller(string clientUrl, string peerUrl) : IDisposable
{
    public const string Secret = "planted-secret-0";

    /// <summary>A content type that makes a call miss the fast path, as <c>UnaryFastPathTests</c> verifies.</summary>
    public const string GeneralPath = "application/grpc+other";

    /// <summary>The election that <c>Observe</c> needs. Put this key first.</summary>
    public static readonly ByteString LeaderKey = ByteString.CopyFromUtf8("election/1");

    private static readonly Dictionary<string, ServiceDescriptor> Services =
        new[] { typeof(KV), typeof(Grpc.Health.V1.Health), typeof(Grpc.Reflection.V1.ServerReflection) }
            .SelectMany(type => type.Assembly.GetExportedTypes()).Where(type => type.IsAbstract && type.IsSealed)
            .Select(type => type.GetProperty("Descriptor")?.GetValue(null)).OfType<ServiceDescriptor>().ToDictionary(one => one.FullName);

    private readonly GrpcChannel _client = GrpcChannel.ForAddress(clientUrl);
    private readonly GrpcChannel _peer = GrpcChannel.ForAddress(peerUrl);
    private readonly GrpcChannel _unusual = GrpcChannel.ForAddress(clientUrl, new() { HttpHandler = new OtherContentType() });
    private readonly HttpClient _http = new();
    private int _calls;

    public string? Token { get; set; }

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public static MethodDescriptor Describe(MethodPolicy policy) => Services[policy.Service].FindMethodByName(policy.Name);

    /// <summary>Returns the error of each entry's call, which is empty after a success.</summary>
    public async Task<List<string>> CallAsync(MethodPolicy policy)
    {
        var method = Describe(policy);
        var errors = new List<string>();
        foreach (var channel in policy.Access == Access.Peer ? [_peer] : new[] { _client, _unusual })
            errors.Add(await CallAsync(channel, method));
        foreach (var route in GatewayRoutes.All.Where(route => route.Method == method))
            errors.Add(await PostAsync(route.Path, method));
        return errors;
    }

    public void Dispose()
    {
        _client.Dispose();
        _peer.Dispose();
        _unusual.Dispose();
        _http.Dispose();
    }

    private async Task<string> CallAsync(GrpcChannel channel, MethodDescriptor method)
    {
        // On the wire, the four types of method look the same if they get one request.
        var raw = Marshallers.Create(static bytes => bytes, static bytes => bytes);
        var untyped = new Method<byte[], byte[]>(MethodType.ServerStreaming, method.Service.FullName, method.Name, raw, raw);
        using var call = channel.CreateCallInvoker().AsyncServerStreamingCall(
            untyped, null, new(Token is null ? [] : [new("token", Token)], null, Stop), CreateRequest(method.InputType).ToByteArray());
        try
        {
            var isEndless = MethodTable.Get(method.Service.FullName, method.Name).Has(MethodTraits.Lasting) && method.IsServerStreaming;
            while (await call.ResponseStream.MoveNext(Stop) && !isEndless)
            {
            }

            return method.OutputType == WatchResponse.Descriptor
                ? WatchResponse.Parser.ParseFrom(call.ResponseStream.Current).CancelReason
                : "";
        }
        catch (RpcException error)
        {
            return error.Status.Detail;
        }
    }

    private async Task<string> PostAsync(string path, MethodDescriptor method)
    {
        var json = JsonFormatter.Default.Format(CreateRequest(method.InputType));
        using var request = new HttpRequestMessage(HttpMethod.Post, clientUrl + path) { Content = new StringContent(json) };
        if (Token is not null)
            request.Headers.Add("Authorization", Token);
        using var response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Stop);
        using var body = new StreamReader(await response.Content.ReadAsStreamAsync(Stop), Encoding.UTF8);
        var line = await body.ReadLineAsync(Stop);
        var isRefusedWatch = line?.Contains("cancel_reason", StringComparison.Ordinal) == true;
        return response.IsSuccessStatusCode && !isRefusedWatch ? "" : line!;
    }

    private IMessage CreateRequest(MessageDescriptor type)
    {
        var request = type.Parser.ParseFrom([]);
        foreach (var field in type.Fields.InDeclarationOrder())
        {
            object? value = (field.Name, field.FieldType) switch
            {
                ("key" or "name", FieldType.Bytes) => ByteString.CopyFromUtf8(request is LeaderRequest ? "election" : $"key{_calls++}"),
                ("value", FieldType.Bytes) => ByteString.CopyFromUtf8(Secret),
                ("password" or "hashedPassword", FieldType.String) => Secret,
                ("name" or "user" or "role", FieldType.String) => "somebody",
                ("peerURLs", _) => "http://127.0.0.1:1",
                ("isLearner", _) => true,
                ("TTL", _) => 600L,
                ("ttl_ms", FieldType.Int64) => 600_000L,
                ("action", _) when request is AlarmRequest => AlarmRequest.Types.AlarmAction.Deactivate,
                ("leader" or "perm" or "quota" or "create_request" or "success" or "request_put", FieldType.Message) =>
                    CreateRequest(field.MessageType),
                _ => null,
            };
            if (value is not null && field.IsRepeated)
                ((IList)field.Accessor.GetValue(request)).Add(value);
            else if (value is not null)
                field.Accessor.SetValue(request, value);
        }

        return request;
    }

    /// <summary>Makes a call miss the fast path.</summary>
    private sealed class OtherContentType() : DelegatingHandler(new SocketsHttpHandler())
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            request.Content!.Headers.ContentType = new(GeneralPath);
            return base.SendAsync(request, cancellationToken);
        }
    }
}
