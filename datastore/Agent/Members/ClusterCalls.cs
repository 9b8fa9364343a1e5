// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Client.Reading;
using Raft.Protocol.Etcd;
using Pair = Raft.Protocol.Etcd.KeyValue;

namespace Raft.Agent.Members;

/// <summary>The services of a cluster, and the options for their calls.</summary>
/// <param name="cancellationToken">Cancels all calls.</param>
internal sealed class ClusterCalls(CallInvoker invoker, CancellationToken cancellationToken)
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(30);

    public KV.KVClient Keys { get; } = new(invoker);

    public Lease.LeaseClient Leases { get; } = new(invoker);

    public Auth.AuthClient Auth { get; } = new(invoker);

    public CallInvoker Invoker => invoker;

    public CallOptions Options => new(deadline: DateTime.UtcNow + CallTimeout, cancellationToken: cancellationToken);

    /// <summary>Reads a range in pages.</summary>
    /// <param name="revision">The revision to read, or 0 to read each page at the current revision.</param>
    public IAsyncEnumerable<RangeResponse> ReadPagesAsync(KeyInterval range, long revision = 0) => RangePager.ReadAsync(
        new() { Key = range.Start, RangeEnd = range.End, Revision = revision }, page => Keys.RangeAsync(page, Options).ResponseAsync);

    /// <inheritdoc cref="ReadPagesAsync"/>
    public IAsyncEnumerable<Pair> ReadRangeAsync(KeyInterval range, long revision = 0) =>
        ReadPagesAsync(range, revision).SelectMany(static page => page.Kvs);
}
