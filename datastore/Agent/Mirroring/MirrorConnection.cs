// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Protocol.Etcd;
using Pair = Raft.Protocol.Etcd.KeyValue;

namespace Raft.Agent.Mirroring;

/// <summary>A connection to one member of the source or the target, for the duration of one attempt.</summary>
/// <param name="cancellationToken">Cancels all calls.</param>
internal sealed class MirrorConnection(CallInvoker invoker, CancellationToken cancellationToken)
{
    private const int PageKeysInitial = 16;
    private const int PageKeysMax = 8192;
    private const int PageBytes = 1024 * 1024;

    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(30);

    public KV.KVClient Keys { get; } = new(invoker);

    public Lease.LeaseClient Leases { get; } = new(invoker);

    public Auth.AuthClient Auth { get; } = new(invoker);

    public CallInvoker Invoker => invoker;

    public CallOptions Options => new(deadline: DateTime.UtcNow + CallTimeout, cancellationToken: cancellationToken);

    /// <summary>
    /// Returns the cluster ID and the current revision from a linearizable read. The read requires permission only for the mirrored range.
    /// </summary>
    public async Task<ResponseHeader> ReadHeaderAsync(MirroredRange range) =>
        (await Keys.RangeAsync(new() { Key = range.Start, CountOnly = true }, Options)).Header;

    /// <summary>Reads a range, excluding the checkpoint key.</summary>
    /// <param name="revision">The revision to read, or 0 to read each page at the current revision.</param>
    public IAsyncEnumerable<Pair> ReadRangeAsync(MirroredRange range, long revision = 0) =>
        ReadPagesAsync(range, revision).SelectMany(static page => page.Kvs).Where(static pair => pair.Key != MirrorCheckpoint.Key);

    /// <summary>Reads each page when it is needed. Their size adapts, because the API limits only the number of keys.</summary>
    public async IAsyncEnumerable<RangeResponse> ReadPagesAsync(MirroredRange range, long revision = 0)
    {
        var request = new RangeRequest { Key = range.Start, RangeEnd = range.End, Revision = revision, Limit = PageKeysInitial };
        while (true)
        {
            RangeResponse page;
            try
            {
                page = await Keys.RangeAsync(request, Options);
            }
            catch (RpcException error) when (error.StatusCode == StatusCode.ResourceExhausted && request.Limit > 1)
            {
                request.Limit = 1;
                continue;
            }

            yield return page;
            if (!page.More)
                yield break;

            request.Key = MirroredRange.After(page.Kvs[^1].Key);
            request.Limit = Math.Clamp(request.Limit * PageBytes / page.CalculateSize(), 1, Math.Min(2 * request.Limit, PageKeysMax));
        }
    }
}
