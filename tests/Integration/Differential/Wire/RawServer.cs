// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Google.Protobuf;
using Raft.Processes;
using Raft.Protocol.Etcd;

namespace Raft.Differential.Tests.Wire;

/// <summary>Sends requests to one of the two servers without a client library.</summary>
internal sealed class RawServer(LocalCluster cluster) : IAsyncDisposable
{
    private const int FrameHeadBytes = 5;

    private readonly HttpClient _http = new() { BaseAddress = new Uri(cluster.Members[0].ClientUrl), Timeout = TimeSpan.FromMinutes(2) };

    /// <summary>Calls a gRPC method with arbitrary bytes as the message.</summary>
    public async Task<RawResponse> CallAsync(string method, ReadOnlyMemory<byte> message, params (string Name, string Value)[] metadata)
    {
        var frame = new byte[FrameHeadBytes + message.Length];
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(1), message.Length);
        message.CopyTo(frame.AsMemory(FrameHeadBytes));
        return await SendGrpcAsync(method, frame, metadata);
    }

    /// <inheritdoc cref="CallAsync(string, ReadOnlyMemory{byte}, ValueTuple{string, string}[])"/>
    public Task<RawResponse> CallAsync(string method, IMessage message, params (string Name, string Value)[] metadata) =>
        CallAsync(method, message.ToByteArray(), metadata);

    /// <summary>Calls a gRPC method with an arbitrary request body.</summary>
    public async Task<RawResponse> SendGrpcAsync(string method, byte[] body, params (string Name, string Value)[] metadata)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, method)
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new ByteArrayContent(body),
        };
        request.Content.Headers.TryAddWithoutValidation("content-type", "application/grpc");
        request.Headers.TryAddWithoutValidation("te", "trailers");
        foreach (var (name, value) in metadata) request.Headers.TryAddWithoutValidation(name, value);
        using var response = await _http.SendAsync(request);
        return await RawResponse.ReadAsync(response);
    }

    /// <summary>Calls a method with the given <c>:authority</c> header and returns the outcome.</summary>
    public async Task<string> CallWithAuthorityAsync(string authority)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(20));
        using var client = new TcpClient { NoDelay = true };
        await client.ConnectAsync(_http.BaseAddress!.Host, _http.BaseAddress.Port, limit.Token);
        var connection = client.GetStream();
        var request = new RangeRequest { Key = ByteString.CopyFromUtf8("a") };
        await connection.WriteAsync(
            (byte[])[.. Http2Frames.Preface, .. Http2Frames.Call("/etcdserverpb.KV/Range", request, authority, isComplete: true)],
            limit.Token);
        var buffer = new byte[4096];
        for (var received = ""; ;)
        {
            if (Http2Frames.Outcome(received) is { } outcome) return outcome;
            var bytes = await connection.ReadAsync(buffer, limit.Token);
            if (bytes == 0) return "the end of the connection";
            received += Encoding.Latin1.GetString(buffer, 0, bytes);
        }
    }

    public async Task<string> StatusAsync(string method, IMessage message, params (string Name, string Value)[] metadata)
    {
        try
        {
            var response = await CallAsync(method, message, metadata);
            return $"HTTP {response.Status}, {response.Head}";
        }
        catch (HttpRequestException error)
        {
            return error.InnerException is HttpProtocolException protocol
                ? $"HTTP/2 error {protocol.ErrorCode}"
                : error.HttpRequestError.ToString();
        }
    }

    /// <summary>Sends an HTTP/1.1 request with an optional JSON body.</summary>
    public async Task<RawResponse> HttpAsync(string verb, string path, string? json = null)
    {
        using var request = new HttpRequestMessage(new HttpMethod(verb), path);
        if (json is not null) request.Content = new StringContent(json, Encoding.UTF8, "application/json");
        using var response = await _http.SendAsync(request);
        return await RawResponse.ReadAsync(response);
    }

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await cluster.DisposeAsync();
    }
}
