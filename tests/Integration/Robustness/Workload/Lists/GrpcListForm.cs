// SPDX-License-Identifier: Apache-2.0

using System.Runtime.CompilerServices;
using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;
using Raft.Robustness.Tests.Testbed;

namespace Raft.Robustness.Tests.Workload.Lists;

/// <summary>Lists in one of three ways, and watches, through gRPC.</summary>
internal sealed class GrpcListForm(
    string name, IReadOnlyList<TestbedMember> members, int first,
    Func<FailoverConnections, RangeRequest, TimeSpan, CancellationToken, Task<RangeResponse>> listAsync) : IListForm
{
    /// <summary>Kubernetes' page size.</summary>
    private const int PageKeys = 500;

    private readonly FailoverConnections _connections = new(members, first, isPinned: false);

    public string Name => name;

    public static GrpcListForm Whole(IReadOnlyList<TestbedMember> members) => new("Range", members, first: 0, ReadWholeAsync);

    public static GrpcListForm Paged(IReadOnlyList<TestbedMember> members) => new("Range in pages", members, first: 1, ReadPagesAsync);

    public static GrpcListForm Streamed(IReadOnlyList<TestbedMember> members) => new("RangeStream", members, first: 2, ReadStreamAsync);

    public Task<RangeResponse> ListAsync(RangeRequest request, TimeSpan pause, CancellationToken stop) =>
        listAsync(_connections, request, pause, stop);

    public async IAsyncEnumerable<WatchResponse> WatchAsync(WatchRequest[] requests, [EnumeratorCancellation] CancellationToken stop)
    {
        using var stream = _connections.Watches.Watch(cancellationToken: stop);
        foreach (var request in requests)
            await stream.RequestStream.WriteAsync(request, stop);
        await foreach (var message in stream.ResponseStream.ReadAllAsync(stop))
            yield return message;
    }

    public void SwitchMember() => _connections.SwitchMember();

    public void Dispose() => _connections.Dispose();

    /// <summary>A unary call cannot pause.</summary>
    private static Task<RangeResponse> ReadWholeAsync(FailoverConnections from, RangeRequest request, TimeSpan _, CancellationToken stop) =>
        from.KeyValue.RangeAsync(request, cancellationToken: stop).ResponseAsync;

    /// <summary>Like Kubernetes, reads the later pages at the revision in the header of the first.</summary>
    private static async Task<RangeResponse> ReadPagesAsync(
        FailoverConnections from, RangeRequest request, TimeSpan pause, CancellationToken stop)
    {
        var next = new RangeRequest(request) { Limit = PageKeys };
        var list = await from.KeyValue.RangeAsync(next, cancellationToken: stop);
        await Task.Delay(pause, stop);
        while (list.More)
        {
            (next.Key, next.Revision) = (ByteString.CopyFrom([.. list.Kvs[^1].Key.Span, 0]), list.Header.Revision);
            var page = await from.KeyValue.RangeAsync(next, cancellationToken: stop);
            list.Kvs.AddRange(page.Kvs);
            list.More = page.More;
        }

        return list;
    }

    private static async Task<RangeResponse> ReadStreamAsync(
        FailoverConnections from, RangeRequest request, TimeSpan pause, CancellationToken stop)
    {
        using var call = from.KeyValue.RangeStream(request, cancellationToken: stop);
        await call.ResponseHeadersAsync;
        await Task.Delay(pause, stop);
        var list = new RangeResponse();
        await foreach (var part in call.ResponseStream.ReadAllAsync(stop))
            list.MergeFrom(part.RangeResponse);
        return list;
    }
}
