// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Protocol.Etcd;

namespace Raft.Differential.Tests.Servers;

internal static class KeepAliveStream
{
    /// <summary>Sends a keep-alive and returns its response, or null if the server has ended the stream without an error.</summary>
    /// <exception cref="RpcException">The server has ended the stream with an error.</exception>
    public static async Task<LeaseKeepAliveResponse?> RenewAsync(
        this AsyncDuplexStreamingCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> stream, LeaseKeepAliveRequest request)
    {
        try
        {
            await stream.RequestStream.WriteAsync(request);
        }
        catch (Exception error) when (error is RpcException or InvalidOperationException)
        {
            // A write races with a rejection of the stream, and can then fail with a status from the client library. Only the response
            // stream has the server's status.
        }

        return await stream.ResponseStream.MoveNext(CancellationToken.None) ? stream.ResponseStream.Current : null;
    }
}
