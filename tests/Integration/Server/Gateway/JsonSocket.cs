// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Net.WebSockets;
using System.Text;
using System.Text.Json.Nodes;

namespace Raft.Server.Tests.Gateway;

/// <summary>Exchanges JSON messages with the gateway over a WebSocket.</summary>
internal static class JsonSocket
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    /// <summary>Returns the status of the handshake, or 0 if there was no HTTP/1.1 response.</summary>
    public static async Task<HttpStatusCode> TryOpenAsync(this ClientWebSocket socket, string url, string path)
    {
        socket.Options.CollectHttpResponseDetails = true;
        await socket.ConnectAsync(new Uri($"ws{url["http".Length..]}/v3/{path}"), Stop)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return socket.HttpStatusCode;
    }

    public static async Task OpenAsync(this ClientWebSocket socket, string url, string path) =>
        Assert.Equal(HttpStatusCode.SwitchingProtocols, await socket.TryOpenAsync(url, path));

    public static async Task<JsonNode> ExchangeAsync(this ClientWebSocket socket, string json)
    {
        await socket.SendAsync(Encoding.UTF8.GetBytes(json), WebSocketMessageType.Text, endOfMessage: true, Stop);
        return (await socket.NextAsync())!;
    }

    /// <summary>Returns the next message, or null if the server has closed the WebSocket.</summary>
    public static async Task<JsonNode?> NextAsync(this ClientWebSocket socket)
    {
        await using var message = WebSocketStream.CreateReadableMessageStream(socket);
        using var reader = new StreamReader(message);
        var json = await reader.ReadToEndAsync(Stop).WaitAsync(TimeSpan.FromMinutes(1), Stop);
        return socket.State == WebSocketState.CloseReceived ? null : JsonNode.Parse(json);
    }
}
