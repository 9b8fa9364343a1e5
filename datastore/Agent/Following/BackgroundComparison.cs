// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.Client.Reading;
using Raft.Protocol;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Agent.Following;

/// <summary>Compares all keys once. Each page is read at the standby's current revision, so compactions do not disturb it.</summary>
internal sealed class BackgroundComparison(StandbyLink link, ILogger logger)
{
    /// <summary>The position is part of each report. A prefix of a long key sorts before it, so a restart skips nothing.</summary>
    private const int PositionBytesMax = 256;

    private readonly ProgressLog _log = new(link.Time, logger);
    private ByteString _next = link.Findings.Report.Comparison is { NextKey: { IsEmpty: false } key } ? key : KeyInterval.All.Start;

    /// <summary>Continues where the previous call, or the previous agent, has ended.</summary>
    public async Task RunAsync(StandbyStatus status, CancellationToken stop)
    {
        if (link.Findings.Report.IsCompared)
            return;

        var rest = new RangeRequest { Key = _next, RangeEnd = KeyInterval.All.End, Serializable = true };
        try
        {
            var started = link.Time.GetTimestamp();
            await foreach (var page in RangePager.ReadAsync(rest, request => link.Standby.RangeAsync(request, stop)))
            {
                if (!link.Revisions.IsWatching)
                    return;
                await ComparePageAsync(status, page, stop);
                await Task.Delay(link.Time.GetElapsedTime(started), link.Time, stop); // leaves time to the source's clients
                started = link.Time.GetTimestamp();
            }
        }
        catch (RpcException error) when (error.StatusCode == StatusCode.OutOfRange)
        {
            // The source's member does not have that revision yet, or no longer.
        }
    }

    /// <summary>Checks the number of keys. etcd counts them one by one, so this does not belong into the write pause.</summary>
    public async Task CompareCountsAsync(StandbyStatus status, CancellationToken stop)
    {
        var (first, end) = KeyInterval.All;
        var request = new RangeRequest { Key = first, RangeEnd = end, Serializable = true, CountOnly = true };
        var own = await link.Standby.RangeAsync(request, stop);
        request.Revision = own.Header.Revision;
        if ((await ReadSourceAsync(status, request, stop)).Count != own.Count)
            throw Difference(request.Revision);
    }

    private static StallException Difference(long revision) =>
        StallException.Diverged($"the keys at revision {revision} differ in the source, so it was restored, replaced or damaged");

    private async Task ComparePageAsync(StandbyStatus status, RangeResponse own, CancellationToken stop)
    {
        // etcd counts all keys of a range, regardless of the limit, so the range ends with the page.
        var request = new RangeRequest
        {
            Key = _next,
            RangeEnd = own.More ? KeyInterval.After(own.Kvs[^1].Key) : KeyInterval.All.End,
            Revision = own.Header.Revision,
            Limit = own.Kvs.Count + 1,
            Serializable = true,
        };
        var wanted = await ReadSourceAsync(status, request, stop);
        if (!wanted.Kvs.Equals(own.Kvs))
        {
            // The status is visible without a login, so only the log names the key.
            var key = wanted.Kvs.Except(own.Kvs).Concat(own.Kvs.Except(wanted.Kvs)).First().Key;
            logger.LogWarning("The key {Key} differs at revision {Revision}", KeyText.Of(key.Span), request.Revision);
            throw Difference(request.Revision);
        }

        _next = request.RangeEnd;
        var progress = new ComparisonProgress
        {
            NextKey = ByteString.CopyFrom(_next.Span[..Math.Min(_next.Length, PositionBytesMax)]),
            ComparedKeys = (link.Findings.Report.Comparison?.ComparedKeys ?? 0) + own.Kvs.Count,
            RemainingKeys = own.Count - own.Kvs.Count,
        };
        link.Findings.Change(report => (report.IsCompared, report.Comparison) = own.More ? (false, progress) : (true, null));
        if (own.More)
            _log.Note(() => $"Compared {progress.ComparedKeys} of {progress.ComparedKeys + progress.RemainingKeys} keys");
        else
            logger.LogInformation("All keys have been compared with the source");
    }

    private async Task<RangeResponse> ReadSourceAsync(StandbyStatus status, RangeRequest request, CancellationToken stop)
    {
        var response = await link.Source.Members.CallAsync(
            member => new KV.KVClient(member).RangeAsync(request, StandbyCluster.Options(stop)));
        SourceCluster.RequireCluster(response.Header, status.State.SourceClusterId);
        return response;
    }
}
