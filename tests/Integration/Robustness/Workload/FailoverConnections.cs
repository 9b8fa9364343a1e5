// SPDX-License-Identifier: Apache-2.0

using System.Net.Sockets;
using Grpc.Core;
using Grpc.Net.Client;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Robustness.Tests.Testbed;

namespace Raft.Robustness.Tests.Workload;

/// <summary>
/// One client's connections to all members. The client stays with a member until a request fails. A pinned client never switches.
/// </summary>
internal sealed class FailoverConnections(IReadOnlyList<TestbedMember> members, int first, bool isPinned) : IDisposable
{
    private readonly IReadOnlyList<GrpcChannel> _channels = [.. members.Select(member => member.Connect())];
    private int _current = first;

    public KV.KVClient KeyValue => new(Current);

    public Sessions.SessionsClient Sessions => new(Current);

    public Watch.WatchClient Watches => new(Current);

    public Lease.LeaseClient Leases => new(Current);

    private GrpcChannel Current => _channels[_current % _channels.Count];

    /// <summary>Selects the next member, unless the client is pinned.</summary>
    public void SwitchMember() => _current += isPinned ? 0 : 1;

    public void Dispose()
    {
        foreach (var channel in _channels)
            channel.Dispose();
    }

    /// <summary>Whether the error is definite: the request was never sent or was rejected, so it cannot take effect.</summary>
    public static bool IsWithoutEffect(RpcException failure) =>
        failure.StatusCode is StatusCode.InvalidArgument or StatusCode.FailedPrecondition or StatusCode.OutOfRange
            or StatusCode.ResourceExhausted or StatusCode.NotFound
        || failure.Status.DebugException?.GetBaseException() is SocketException { SocketErrorCode: SocketError.ConnectionRefused };
}
