// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Client.Reading;

/// <summary>
/// Reads the revisions of a range, in order, across failures. A sick member can answer pings and send nothing, so the watch also asks the
/// cluster for its revision once per second, and moves to another member if it falls behind. Not thread-safe.
/// </summary>
/// <remarks>
/// A new connection starts at the last complete revision, not after it. Older versions of etcd omit the deletions in the first revision of
/// a watch if they have compacted exactly that one.
/// </remarks>
/// <param name="from">The first revision, or 0 for all that follow the current one.</param>
/// <param name="readHeaderAsync">
/// A linearizable read through <see cref="ClusterClient.RaceAsync"/>, which selects a working member. It can reject the cluster.
/// </param>
public sealed class RevisionWatch(
    ClusterClient cluster, KeyInterval range, long from, Func<CancellationToken, Task<ResponseHeader>> readHeaderAsync,
    CancellationToken stop) : IAsyncDisposable
{
    /// <summary>For this many checks, a watch may fail to reach a revision of the cluster.</summary>
    private const int ChecksInitial = 5;

    private const int WholeResponseBytesMax = 48 << 20;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
    private MemberWatch? _stream;
    private Task<ResponseHeader>? _check;
    private bool _needsFragments;
    private volatile bool _isConnected;

    /// <summary>The latest changes. Only the next response shows whether they end their revision.</summary>
    private SourceRevision _part = new();
    private long _partBytes;

    /// <summary>A revision that the cluster has had, with the number of checks since, and whether events have arrived.</summary>
    private (long Revision, int Checks, bool HasAdvanced) _goal;
    private int _checksMax = ChecksInitial;

    public Retry Retry { get; init; } = new() { Time = cluster.Time };

    public bool OnlyDeletions { get; init; }

    /// <summary>Asks for fragments only after a response was too large. etcd needs quadratic time to cut a response.</summary>
    public bool AvoidsFragments { get; init; }

    /// <summary>The limits beyond which a revision is returned in parts.</summary>
    public (int Changes, long Bytes) PartMax { get; init; } = (int.MaxValue, long.MaxValue);

    /// <summary>The last complete revision.</summary>
    public long Revision { get; private set; } = Math.Max(0, from - 1);

    /// <summary>The value of <see cref="Revision"/> when the current connection began. Its changes may be returned again.</summary>
    public long RepeatedRevision { get; private set; }

    /// <summary>Whether a member has accepted the watch, and has not failed since. Any thread may read it.</summary>
    public bool IsConnected => _isConnected;

    /// <summary>Whether <see cref="NextAsync"/> would not have to wait.</summary>
    public bool HasResponse => _stream is { Next.IsCompleted: true };

    /// <summary>Whether each revision has an event. If so, no progress is requested, which older etcd can report too early.</summary>
    private bool SeesAllRevisions => range == KeyInterval.All && !OnlyDeletions;

    /// <summary>
    /// Returns the next revisions, or nothing after a second without any. A revision without changes reports a new connection, or progress.
    /// After a new connection, an incomplete revision starts again at offset 0.
    /// </summary>
    /// <param name="awaited">A revision that the cluster has, and that the caller waits for.</param>
    /// <exception cref="HistoryCompactedException">The watch cannot continue.</exception>
    public Task<IReadOnlyList<SourceRevision>> NextAsync(long awaited = 0) => Retry.RunAsync(() => ReceiveAsync(awaited), _ended.Token);

    public async ValueTask DisposeAsync()
    {
        await _ended.CancelAsync();
        Close();
        await (_check ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _ended.Dispose();
    }

    private async Task<IReadOnlyList<SourceRevision>> ReceiveAsync(long awaited)
    {
        var stream = _stream ??= await OpenAsync();
        var check = _check ??= CheckAsync();
        if (awaited > Revision && !HasResponse)
            RequestProgress(stream);
        if (await Task.WhenAny(check, stream.Next) == check)
        {
            // A failed check leaves the watch open, because the cluster may only be electing a leader.
            _check = null;
            Supervise(stream, (await check).Revision);
            return [];
        }

        try
        {
            return Split(await stream.TakeAsync());
        }
        catch (RpcException error)
        {
            Close();
            _needsFragments = error.IsResponseTooLarge() && AvoidsFragments && !_needsFragments;
            if (_needsFragments)
                return [];
            cluster.NoteFailure(stream.Member, error);
            throw;
        }
    }

    private async Task<MemberWatch> OpenAsync()
    {
        var header = await readHeaderAsync(_ended.Token);
        var (member, asksForFragments) = (cluster.CurrentMember, _needsFragments || !AvoidsFragments);
        var create = new WatchCreateRequest
        {
            Key = range.Start,
            RangeEnd = range.End,
            StartRevision = Math.Max(from, Revision),
            Fragment = asksForFragments,
        };
        if (OnlyDeletions)
            create.Filters.Add(WatchCreateRequest.Types.FilterType.Noput);

        (RepeatedRevision, _goal, _part, _partBytes) = (Revision, (header.Revision, 0, false), new(), 0);
        return new(member, asksForFragments ? member.ResponseBytesMax : WholeResponseBytesMax, create, header.ClusterId, _ended.Token);
    }

    private void Close()
    {
        _stream?.Dispose();
        (_stream, _isConnected) = (null, false);
    }

    private async Task<ResponseHeader> CheckAsync()
    {
        await Task.Delay(CheckInterval, cluster.Time, _ended.Token);
        return await readHeaderAsync(_ended.Token);
    }

    private void RequestProgress(MemberWatch stream)
    {
        if (IsConnected && !SeesAllRevisions)
            stream.RequestProgress();
    }

    private void Supervise(MemberWatch stream, long clusterRevision)
    {
        RequestProgress(stream);
        if (IsConnected && Revision >= _goal.Revision)
        {
            (_goal, _checksMax) = ((clusterRevision, 0, false), ChecksInitial);
            return;
        }

        if (++_goal.Checks < _checksMax)
            return;

        var answersChecks = ReferenceEquals(stream.Member, cluster.CurrentMember);
        if (answersChecks && _goal.HasAdvanced)
        {
            _goal = (_goal.Revision, 0, false); // a working member is sending a backlog
            return;
        }

        // A working member can need longer for one large response, or a slow link can.
        _checksMax *= answersChecks && IsConnected ? 2 : 1;
        var error = new RpcException(new(
            StatusCode.Unavailable, $"the watch on {stream.Member.Url} is at revision {Revision}, but the cluster at {clusterRevision}"));
        Close();
        cluster.NoteFailure(stream.Member, error);
        throw error;
    }

    private List<SourceRevision> Split(WatchResponse response)
    {
        var before = Revision;
        List<SourceRevision> parts = [];
        foreach (var change in response.Events)
        {
            var size = change.CalculateSize();
            if (change.Kv.ModRevision != _part.Revision)
                EndPart(parts, hasMore: false);
            else if (_part.Changes.Count == PartMax.Changes || _partBytes + size > PartMax.Bytes)
                EndPart(parts, hasMore: true);
            (_part.Revision, _partBytes) = (change.Kv.ModRevision, _partBytes + size);
            _part.Changes.Add(change);
        }

        if (response.Events.Count == 0)
        {
            // The response to the creation names the member's revision, regardless of where the watch starts.
            if (response.Created ? from == 0 && Revision == 0 : !SeesAllRevisions)
                Revision = Math.Max(Revision, response.Header.Revision);
            parts.Add(new() { Revision = Revision });
        }
        else if (!response.Fragment)
        {
            EndPart(parts, hasMore: false);
        }

        _goal.HasAdvanced |= response.Events.Count > 0 || Revision > before;
        _isConnected = true;
        return parts;
    }

    private void EndPart(List<SourceRevision> parts, bool hasMore)
    {
        if (_part.Changes.Count == 0)
            return;

        _part.HasMore = hasMore;
        parts.Add(_part);
        Revision = hasMore ? Revision : Math.Max(Revision, _part.Revision);
        (_part, _partBytes) = (new() { Offset = hasMore ? _part.Offset + _part.Changes.Count : 0 }, 0);
    }
}
