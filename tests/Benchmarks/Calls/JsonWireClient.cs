// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Text;
using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Raft.Benchmarks.Calls.Rows;
using Raft.Server.Api.Gateway;

namespace Raft.Benchmarks.Calls;

/// <summary>Calls the JSON gateway over HTTP/1.1. Each response is one line.</summary>
internal sealed class JsonWireClient(HttpClient http, CancellationToken stop) : IWireClient
{
    private static readonly JsonParser Parser = new(JsonParser.Settings.Default.WithIgnoreUnknownFields(true));

    private static readonly Dictionary<MethodDescriptor, Uri> Paths = GatewayRoutes.All
        .DistinctBy(static route => route.Method)
        .ToDictionary(static route => route.Method, static route => new Uri(route.Path, UriKind.Relative));

    private readonly byte[] _buffer = new byte[1 << 20];

    public string Name => "JSON";

    public bool Has(MethodDescriptor method) => Paths.ContainsKey(method);

    public byte[] Encode(IMessage request) => Encoding.UTF8.GetBytes(JsonFormatter.Default.Format(request));

    public byte[] EncodeField(ByteString bytes) => Encoding.UTF8.GetBytes(bytes.ToBase64());

    public IMessage Decode(MethodDescriptor method, byte[] response)
    {
        var line = JsonElement.Parse(response);
        if (line.TryGetProperty("error", out var error))
            throw new RpcException(new(StatusCode.Unknown, error.GetRawText()));
        var message = method.IsServerStreaming ? line.GetProperty("result") : line;
        return Parser.Parse(message.GetRawText(), method.OutputType);
    }

    public async IAsyncEnumerable<byte[]> CallAsync(MethodDescriptor method, byte[] request, string? token)
    {
        using var post = new HttpRequestMessage(HttpMethod.Post, Paths[method]) { Content = new ByteArrayContent(request) };
        if (token is not null)
            post.Headers.TryAddWithoutValidation("Authorization", token);
        using var response = await http.SendAsync(post, HttpCompletionOption.ResponseHeadersRead, stop);
        if (!response.IsSuccessStatusCode)
        {
            var code = response.StatusCode == HttpStatusCode.NotFound ? StatusCode.Unimplemented : StatusCode.Unknown;
            throw new RpcException(new(code, await response.Content.ReadAsStringAsync(stop)));
        }

        await foreach (var line in ReadLinesAsync(await response.Content.ReadAsStreamAsync(stop)))
            yield return line;
    }

    private async IAsyncEnumerable<byte[]> ReadLinesAsync(Stream body)
    {
        using var line = new MemoryStream();
        while (await body.ReadAsync(_buffer, stop) is > 0 and var length)
        {
            var rest = _buffer.AsMemory(0, length);
            while (rest.Span.IndexOf((byte)'\n') is >= 0 and var end)
            {
                line.Write(rest.Span[..end]);
                yield return line.ToArray();
                line.SetLength(0);
                rest = rest[(end + 1)..];
            }

            line.Write(rest.Span);
        }

        if (line.Length > 0)
            yield return line.ToArray();
    }
}
