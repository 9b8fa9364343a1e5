// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Grpc.Net.Client;
using Raft.Protocol.Etcd;

namespace Raft.Client.Reading;

/// <summary>One watch on one member. It has its own connection, so that its responses delay no other call.</summary>
internal sealed class MemberWatch : IDisposable
{
    private readonly GrpcChannel _channel;
    private readonly AsyncDuplexStreamingCall<WatchRequest, WatchResponse> _call;
    private readonly WatchCreateRequest _create;
    private readonly ulong _clusterId;
    private Task _sent;

    /// <param name="clusterId">The cluster that the member must belong to. A proxy can lead a new connection elsewhere.</param>
    public MemberWatch(MemberChannel member, int? responseBytesMax, WatchCreateRequest create, ulong clusterId, CancellationToken stop)
    {
        (Member, _create, _clusterId) = (member, create, clusterId);
        _channel = (member with { ResponseBytesMax = responseBytesMax }).Open();
        _call = new Watch.WatchClient(_channel).Watch(cancellationToken: stop);
        _sent = SendAsync(new() { CreateRequest = create });
        Next = ReadAsync();
    }

    public MemberChannel Member { get; }

    /// <summary>The response that <see cref="TakeAsync"/> will return.</summary>
    public Task<WatchResponse> Next { get; private set; }

    public async Task<WatchResponse> TakeAsync()
    {
        var response = await Next;
        Next = ReadAsync();
        return response;
    }

    /// <summary>Asks for a response that names the revision up to which all events have been sent.</summary>
    public void RequestProgress()
    {
        if (_sent.IsCompleted)
            _sent = SendAsync(new() { ProgressRequest = new() });
    }

    public void Dispose()
    {
        _call.Dispose();
        _channel.Dispose();
    }

    private static RpcException Failure(StatusCode code, string detail) => new(new(code, detail));

    /// <summary>A request fails only with its call, whose responses then have the cause.</summary>
    private async Task SendAsync(WatchRequest request) =>
        await _call.RequestStream.WriteAsync(request).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private async Task<WatchResponse> ReadAsync()
    {
        if (!await _call.ResponseStream.MoveNext())
            throw Failure(StatusCode.Unavailable, "the member has closed the watch");

        return _call.ResponseStream.Current switch
        {
            { Header.ClusterId: not 0 and var id } when id != _clusterId =>
                throw Failure(StatusCode.Unavailable, $"the watch has reached another cluster, {id:x}"),
            { CompactRevision: > 0 and var compacted } => throw new HistoryCompactedException(compacted, _create.StartRevision),
            { Canceled: true } response => throw Failure(
                response.Created ? StatusCode.PermissionDenied : StatusCode.Unavailable,
                $"the member has canceled the watch: {response.CancelReason}"),
            var response => response,
        };
    }
}
