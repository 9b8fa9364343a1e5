// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.Agent.Mirroring;
using Raft.Protocol;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Agent.Following;

/// <summary>Compares all keys once. Each page is read at the standby's current revision, so compactions do not disturb it.</summary>
internal sealed class BackgroundComparison(SourceCluster source, StandbyCluster standby, Findings findings, ILogger logger)
{
    private const int PageBytes = 1024 * 1024;
    private const int PageKeysMax = 2_000;

    private ByteString _next = MirroredRange.All.Start;
    private long _pageKeys = 1;

    /// <summary>Continues where the previous call has ended.</summary>
    public async Task RunAsync(StandbyStatus status, CancellationToken stop)
    {
        try
        {
            while (findings is { IsWatching: true, Report.IsCompared: false })
            {
                var started = TimeProvider.System.GetTimestamp();
                await ComparePageAsync(status, stop);
                await Task.Delay(TimeProvider.System.GetElapsedTime(started), stop); // leaves time to the source's clients
            }
        }
        catch (RpcException error) when (error.StatusCode is StatusCode.OutOfRange or StatusCode.ResourceExhausted)
        {
            // The source does not have that revision, or the values have become larger.
            _pageKeys = 1;
        }
    }

    /// <summary>Checks the number of keys. etcd counts them one by one, so this does not belong into the write pause.</summary>
    public async Task CompareCountsAsync(StandbyStatus status, CancellationToken stop)
    {
        var (first, end) = MirroredRange.All;
        var request = new RangeRequest { Key = first, RangeEnd = end, Serializable = true, CountOnly = true };
        var own = await standby.RangeAsync(request, stop);
        request.Revision = own.Header.Revision;
        if ((await ReadSourceAsync(status, request, stop)).Count != own.Count)
            throw Difference(request.Revision);
    }

    private static StallException Difference(long revision) =>
        new($"the keys at revision {revision} differ in the source, so it was restored, replaced or damaged", isDivergence: true);

    private async Task ComparePageAsync(StandbyStatus status, CancellationToken stop)
    {
        var request = new RangeRequest { Key = _next, RangeEnd = MirroredRange.All.End, Serializable = true, Limit = _pageKeys };
        var own = await standby.RangeAsync(request, stop);

        // etcd counts all keys of a range, regardless of the limit, so the range ends with the page.
        request.RangeEnd = own.More ? MirroredRange.After(own.Kvs[^1].Key) : request.RangeEnd;
        (request.Revision, request.Limit) = (own.Header.Revision, _pageKeys + 1);
        var wanted = await ReadSourceAsync(status, request, stop);
        if (!wanted.Kvs.Equals(own.Kvs))
        {
            // The status is visible without a login, so only the log names the key.
            var key = wanted.Kvs.Except(own.Kvs).Concat(own.Kvs.Except(wanted.Kvs)).First().Key;
            logger.LogWarning("The key {Key} differs at revision {Revision}", KeyText.Of(key.Span), request.Revision);
            throw Difference(request.Revision);
        }

        _next = request.RangeEnd;
        _pageKeys = Math.Clamp(_pageKeys * PageBytes / own.CalculateSize(), 1, Math.Min(2 * _pageKeys, PageKeysMax));
        if (!own.More)
        {
            findings.Change(static report => report.IsCompared = true);
            logger.LogInformation("All keys have been compared with the source");
        }
    }

    private async Task<RangeResponse> ReadSourceAsync(StandbyStatus status, RangeRequest request, CancellationToken stop)
    {
        var response = await source.Members.CallAsync(member => new KV.KVClient(member).RangeAsync(request, StandbyCluster.Options(stop)));
        SourceCluster.RequireCluster(response.Header, status.State.SourceClusterId);
        return response;
    }
}
