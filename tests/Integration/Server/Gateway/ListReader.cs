// SPDX-License-Identifier: Apache-2.0

using System.Net.WebSockets;
using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Raft.Protocol.Etcd;

namespace Raft.Server.Tests.Gateway;

public enum ListForm
{
    Range,
    RangeStream,
    Json,
    WebSocket,
}

/// <summary>Reads a list in any of its forms, on a connection of its own.</summary>
internal static class ListReader
{
    private static readonly JsonFormatter Formatter = new(JsonFormatter.Settings.Default.WithPreserveProtoFieldNames(true));

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    /// <param name="pause">Runs after the response has begun, and before the client reads it.</param>
    public static async Task<RangeResponse> ReadAsync(string url, ListForm form, RangeRequest request, Func<Task>? pause = null)
    {
        pause ??= static () => Task.CompletedTask;
        using var channel = GrpcChannel.ForAddress(url, new() { MaxReceiveMessageSize = null });
        switch (form)
        {
            case ListForm.Range:
                {
                    using var call = new KV.KVClient(channel).RangeAsync(request, cancellationToken: Stop);
                    await call.ResponseHeadersAsync;
                    await pause();
                    return await call;
                }

            case ListForm.RangeStream:
                {
                    using var call = new KV.KVClient(channel).RangeStream(request, cancellationToken: Stop);
                    await call.ResponseHeadersAsync;
                    await pause();
                    var together = new RangeResponse();
                    await foreach (var part in call.ResponseStream.ReadAllAsync(Stop))
                        together.MergeFrom(part.RangeResponse);
                    return together;
                }

            case ListForm.Json:
                {
                    using var http = new HttpClient();
                    using var post = new HttpRequestMessage(HttpMethod.Post, $"{url}/v3/kv/range");
                    post.Content = new StringContent(Formatter.Format(request));
                    using var response = await http.SendAsync(post, HttpCompletionOption.ResponseHeadersRead, Stop);
                    await pause();
                    return RangeResponse.Parser.ParseJson(await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync(Stop));
                }

            default:
                {
                    using var socket = new ClientWebSocket();
                    await socket.OpenAsync(url, "kv/range");
                    await socket.SendAsync(Encoding.UTF8.GetBytes(Formatter.Format(request)), WebSocketMessageType.Text, true, Stop);
                    await socket.ReceiveAsync(Memory<byte>.Empty, Stop);
                    await pause();
                    return RangeResponse.Parser.ParseJson((await socket.NextAsync())!.ToJsonString());
                }
        }
    }
}
