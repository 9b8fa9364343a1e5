// SPDX-License-Identifier: Apache-2.0

using System.IO.Pipelines;
using System.Net.WebSockets;
using Microsoft.AspNetCore.Http.Features;
using Raft.Server.Calls.Admission.Requests;

namespace Raft.Server.Api.Gateway;

/// <summary>
/// Carries one gateway call over a WebSocket. The client's messages become the request body, so they are subject to the same limits as a
/// POST request. Each response or error is one text message.
/// </summary>
internal sealed class GatewayWebSocket : IRequestBodyPipeFeature
{
    /// <summary>Browsers cannot set headers on a WebSocket. As in etcd, they request this subprotocol, followed by the token.</summary>
    private const string Bearer = "Bearer";

    /// <summary>How long the client has to confirm that the server has closed the WebSocket.</summary>
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Limits the bytes that have been received, but for which <see cref="RequestBodyReader"/> has not reserved memory.</summary>
    private static readonly PipeOptions Buffering = new(
        pauseWriterThreshold: RequestBodyReader.LargeBytes, resumeWriterThreshold: 1, useSynchronizationContext: false);

    private readonly Pipe _body = new(Buffering);
    private readonly WebSocket _socket;
    private readonly CancellationToken _disconnected;

    private GatewayWebSocket(WebSocket socket, CancellationToken disconnected) => (_socket, _disconnected) = (socket, disconnected);

    public PipeReader Reader => _body.Reader;

    /// <summary>Accepts the WebSocket, serves the call and closes the WebSocket. The call is canceled if the client closes first.</summary>
    public static async Task ServeAsync(HttpContext context, Func<Task> serve)
    {
        string? protocol = null;
        if (context.WebSockets.WebSocketRequestedProtocols is [Bearer, var token, ..])
        {
            (protocol, context.Request.Headers.Authorization) = (Bearer, token);
        }

        using var socket = await context.WebSockets.AcceptWebSocketAsync(protocol);
        using var closed = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted);
        var connection = new GatewayWebSocket(socket, context.RequestAborted);
        context.Features.Set(connection);
        context.Features.Set<IRequestBodyPipeFeature>(connection);
        context.RequestAborted = closed.Token;
        var receiving = connection.ReceiveAsync(closed);
        try
        {
            await serve();
        }
        catch (Exception error) when (IsDisconnect(error))
        {
            // The client can no longer receive a response.
        }
        finally
        {
            await connection.Reader.CompleteAsync();
            await connection.CloseOutputAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            closed.CancelAfter(CloseTimeout);
            await receiving;
        }
    }

    /// <param name="aborted">By default, only a lost connection ends the send.</param>
    public ValueTask SendAsync(ReadOnlyMemory<byte> json, bool isLast, CancellationToken aborted) =>
        _socket.SendAsync(json, WebSocketMessageType.Text, endOfMessage: isLast, aborted.CanBeCanceled ? aborted : _disconnected);

    private static bool IsDisconnect(Exception error) => error is WebSocketException or IOException or OperationCanceledException;

    private async Task CloseOutputAsync() => await _socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, _disconnected);

    private async Task ReceiveAsync(CancellationTokenSource closed)
    {
        var body = _body.Writer;
        try
        {
            var isDiscarding = false;
            while (await _socket.ReceiveAsync(body.GetMemory(), closed.Token) is { MessageType: not WebSocketMessageType.Close } received)
            {
                // After the call has ended, keep reading to reach the client's close frame.
                if (!isDiscarding)
                {
                    body.Advance(received.Count);
                    isDiscarding = (await body.FlushAsync(closed.Token)).IsCompleted;
                }
            }
        }
        catch (Exception error) when (IsDisconnect(error))
        {
            // A lost connection ends the call in the same way as a close frame.
        }
        finally
        {
            // A body that ended normally would be executed as an empty request.
            await closed.CancelAsync();
            await body.CompleteAsync(new IOException("The client has closed the WebSocket."));
        }
    }
}
