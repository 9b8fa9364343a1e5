// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Client.Reading;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Agent.Following;

/// <summary>
/// Applies the source's revisions to the standby, whose own revision is the position. The watch outlasts a failure of the standby, because
/// a new one may find its first revision compacted.
/// </summary>
internal sealed class RevisionCopy(SourceCluster source, StandbyCluster standby, LeaseSync leases, UserSync users, Findings findings)
    : IAsyncDisposable
{
    public const string Activity = "copy the revisions";

    private const int VerifiedKeys = 16;

    private volatile RevisionFeed? _feed;
    private volatile bool _isVerified;
    private volatile bool _isBusy;
    private SourceChanges? _unapplied;

    /// <summary>Whether the watch runs, and continues the standby's history. Any thread may read it.</summary>
    public bool IsWatching => _feed is { IsConnected: true } && _isVerified;

    /// <summary>Whether the standby has all that the watch has received. Any thread may read it.</summary>
    public bool IsIdle => _feed?.Queue.IsEmpty != false && !_isBusy;

    /// <summary>Continues the watch of an import.</summary>
    public void Adopt(RevisionFeed feed) => (_feed, _isVerified) = (feed, true);

    /// <summary>Runs until a request fails. The next call continues with that request.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        var status = await standby.ReadAsync(stop);
        while (status.State is { IsStandby: true, Divergence: "" })
        {
            try
            {
                _unapplied ??= await TakeAsync(status, stop);
                status = await ApplyAsync(status, _unapplied, stop);
                (_unapplied, _isBusy) = (null, false);
            }
            catch (HistoryCompactedException error)
            {
                status = await new RaiseFollower(source, standby).TrySkipAsync(status, stop)
                    ?? throw new StallException($"{error.Message}; create a new standby, and keep more history in the source");
            }
            catch (RpcException error) when (error.StatusCode == StatusCode.FailedPrecondition)
            {
                // A recovery has taken the standby back to an earlier revision.
                await DisposeAsync();
                throw;
            }

            if (_isVerified)
                findings.NoteSuccess(Activity);
        }

        await DisposeAsync();
        if (status.State.Stall is { } divergence)
            throw new StallException(divergence);
    }

    /// <summary>Ends the watch. <see cref="RunAsync"/> would start another one.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_feed is { } feed)
            await feed.DisposeAsync();
        (_feed, _unapplied, _isVerified, _isBusy) = (null, null, false, false);
    }

    private async Task<SourceChanges> TakeAsync(StandbyStatus status, CancellationToken stop)
    {
        var feed = _feed ??= new(source, await source.ReadAsync(status, stop), status.Header.Revision, findings);
        try
        {
            await feed.Queue.WaitAsync(stop);
            _isBusy = true;
            return feed.Queue.Take();
        }
        catch (Exception) when (!stop.IsCancellationRequested)
        {
            await DisposeAsync();
            throw;
        }
    }

    private async Task<StandbyStatus> ApplyAsync(StandbyStatus status, SourceChanges changes, CancellationToken stop)
    {
        var position = status.Header.Revision;
        if (changes.Revisions.Count == 0)
        {
            // The watch has a new connection. An idle source may have no event with which it could be verified.
            _isVerified = _feed!.SourceRevision == position;
            return status;
        }

        if (changes.Revisions.FirstOrDefault(part => part.Revision == position && !part.HasMore) is { } applied)
            await VerifyAsync(applied, stop);
        if (changes.Revisions[^1].Revision <= position)
            return status;

        await users.CatchUpAsync(status, stop);
        await leases.AddToAsync(changes, stop);
        status = await standby.ApplyAsync(status, changes, stop);
        leases.NoteApplied(changes);
        _isVerified |= status.Header.Revision > position;
        return status;
    }

    /// <summary>A restored etcd keeps its cluster ID, and may already have passed the standby's revision with other writes.</summary>
    private async Task VerifyAsync(SourceRevision applied, CancellationToken stop)
    {
        foreach (var change in applied.Changes.Reverse().DistinctBy(static change => change.Kv.Key).Take(VerifiedKeys))
        {
            var own = await standby.RangeAsync(new() { Key = change.Kv.Key, Revision = applied.Revision, Serializable = true }, stop);
            if (!Equals(own.Kvs.SingleOrDefault(), change.Type == Event.Types.EventType.Delete ? null : change.Kv))
                throw StallException.Diverged($"revision {applied.Revision} differs in the source, so the source was restored or replaced");
        }
    }
}
