// SPDX-License-Identifier: Apache-2.0

using Raft.Client.Reading;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Agent.Mirroring;

/// <summary>Passes the revisions from a watch to the writer.</summary>
/// <param name="onChange">Receives each change. A deleted key has no lease.</param>
internal sealed class ChangeFollower(RevisionWatch watch, MirrorWriter writer, Action<Event>? onChange)
{
    private readonly long _applied = writer.Checkpoint.Revision;

    /// <summary>
    /// Applies the source's changes until the watch is open, and the checkpoint has reached a revision. Returns false if the source has
    /// compacted the revision from which the watch must resume.
    /// </summary>
    /// <param name="until">Null to continue for ever.</param>
    public async Task<bool> FollowAsync(long? until)
    {
        try
        {
            while (!watch.IsConnected || until is null || watch.Revision < until)
            {
                foreach (var revision in await watch.NextAsync(awaited: until ?? 0))
                    await AddAsync(revision);

                // Responses that arrive during a commit are batched into the next transaction.
                if (!watch.HasResponse)
                    await writer.CommitAsync();
            }
        }
        catch (HistoryCompactedException)
        {
            await writer.CommitAsync();
            return false;
        }

        await writer.CommitAsync();
        return true;
    }

    private async Task AddAsync(SourceRevision revision)
    {
        if (revision.Revision <= Math.Max(_applied, watch.RepeatedRevision))
            return;

        List<RequestOp> writes = [];
        foreach (var change in revision.Changes.Where(static change => change.Kv.Key != MirrorCheckpoint.Key))
        {
            onChange?.Invoke(change);
            writes.Add(change.Type == Event.Types.EventType.Delete
                ? MirrorWriter.Delete(change.Kv.Key)
                : MirrorWriter.Put(change.Kv.Key, change.Kv.Value));
        }

        await writer.AddRevisionAsync(revision.Revision, writes);
    }
}
