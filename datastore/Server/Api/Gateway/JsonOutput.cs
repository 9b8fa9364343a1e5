// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Api.Gateway;

/// <summary>Sends JSON to a client of the gateway, in the response's body or over its WebSocket.</summary>
internal static class JsonOutput
{
    /// <summary>Sends and flushes a value, or a part of one.</summary>
    public static async Task WriteAsync(
        HttpContext context, ReadOnlyMemory<byte> json, bool isLast = true, CancellationToken aborted = default)
    {
        if (context.Features.Get<GatewayWebSocket>() is { } socket)
            await socket.SendAsync(json, isLast, aborted);
        else
            await context.Response.Body.WriteAsync(json, aborted);
    }
}
