// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Net.Sockets;
using Grpc.Core;
using Grpc.Net.Client;
using Raft.Operator.Effects;
using Raft.Protocol.Etcd;

namespace Raft.OperatorComponents.Tests;

public sealed class CallFailureTests
{
    [Fact]
    public async Task A_member_that_is_still_starting_is_described_without_exception_names()
    {
        using var closed = new Socket(SocketType.Stream, ProtocolType.Tcp);
        closed.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        using var handler = new SocketsHttpHandler { ConnectCallback = Client.Connections.HostDialer.ConnectAsync, UseProxy = false };
        var url = $"http://127.0.0.1:{((IPEndPoint)closed.LocalEndPoint!).Port}";
        using var channel = GrpcChannel.ForAddress(url, new() { HttpHandler = handler });

        var error = await Assert.ThrowsAsync<RpcException>(() => new KV.KVClient(channel).RangeAsync(new()).ResponseAsync);

        Assert.Contains("Exception", error.Status.Detail, StringComparison.Ordinal);
        Assert.Equal("the member does not listen yet, or has stopped", CallFailure.Describe(error));
    }
}
