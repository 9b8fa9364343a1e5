// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Differential.Tests.Comparison;
using Raft.Protocol.Etcd;
using static Raft.Protocol.Etcd.WatchCreateRequest.Types;

namespace Raft.Differential.Tests.Requests;

/// <summary>Generates watch requests with historical, current and future start revisions, on several streams.</summary>
/// <param name="random">The source of all choices.</param>
/// <param name="keys">The watched keys.</param>
/// <param name="checksPermissions">
/// Whether authentication is enabled. etcd checks only the first key of an open-ended watch (see docs/reference/compatibility.md).
/// </param>
internal sealed class WatchRequests(RandomChoices random, KvRequests keys, bool checksPermissions)
{
    /// <summary>
    /// How far a start revision may be in the future. The cleanup after each sequence writes at least this many revisions.
    /// </summary>
    public const int FutureRevisionsMax = 3;

    /// <summary>Returns a random message for a stream.</summary>
    /// <param name="user">The user whose token is used if the message opens the stream.</param>
    public WatchStep Any(string? user) => random.Weighted<WatchStep>(
        (10, () => new(random.Below(2), new() { CreateRequest = Create() }, user)),
        (1, Future),
        (3, () => new(random.Below(2), new() { CancelRequest = new() { WatchId = random.Between(-1, 4) } }, user)),
        (2, () => new(random.Below(2), new() { ProgressRequest = new() }, user)));

    private int _ownIds = 20;

    private WatchCreateRequest Create()
    {
        var start = random.Weighted<long>(
            (4, () => 0), (1, () => 1), (5, () => Placeholders.Revision(-random.Below(12))));
        var request = new WatchCreateRequest
        {
            Key = keys.Key(),
            RangeEnd = keys.End() is var end && checksPermissions && end is [0] ? ByteString.Empty : end,
            StartRevision = start,
            PrevKv = random.Percent(40),
            Fragment = random.Percent(30),
            ProgressNotify = random.Percent(30),
            WatchId = start != 0 ? ++_ownIds : random.Percent(20) ? random.Pick(-2, 1, 2, 3, 4) : 0,
        };
        foreach (var filter in new[] { FilterType.Noput, FilterType.Nodelete })
            if (random.Percent(15)) request.Filters.Add(filter);
        return request;
    }

    private WatchStep Future()
    {
        var request = Create();
        request.StartRevision = Placeholders.Revision(random.Between(1, FutureRevisionsMax));
        // The comparison does not wait for this stream, so the previous key-value pair may already be compacted when the event is sent.
        request.PrevKv = false;
        return new(WatchStep.FutureStream, new() { CreateRequest = request });
    }
}
