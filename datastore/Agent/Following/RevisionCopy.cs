// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Agent.Following;

/// <summary>Applies the source's revisions to the standby, whose own revision is the position.</summary>
internal sealed class RevisionCopy(SourceCluster source, StandbyCluster standby, LeaseSync leases, UserSync users, Findings findings)
{
    public const string Activity = "copy the revisions";

    /// <summary>The memory for revisions that wait while the standby restarts a member or elects a leader.</summary>
    private const long QueueBytes = 64 << 20;

    private const int VerifiedKeys = 16;

    /// <summary>Runs until the watch or a request fails.</summary>
    public async Task RunAsync(StandbyStatus status, CancellationToken stop)
    {
        if (status.State.Divergence.Length > 0)
            throw new StallException(status.State.Divergence);

        var (state, position, queue) = (await source.ReadAsync(status, stop), status.Header.Revision, new RevisionQueue(QueueBytes));

        await users.RequireProtectionAsync(state, stop);
        // Start with the last applied revision, to compare it. Also, older versions of etcd omit the deletions in a watch's first revision
        // if they have compacted exactly that one.
        await using var watch = new SourceWatch(source.Members.CurrentMember, state, position, queue);
        await watch.Created.WaitAsync(stop);
        try
        {
            if (state.Revision == position)
                NoteProgress();
            while (status.State is { IsStandby: true, Divergence: "" })
            {
                var changes = await queue.TakeAsync(stop);
                if (changes.Revisions.FirstOrDefault(part => part.Revision == position && !part.HasMore) is { } applied)
                    await VerifyAsync(applied, stop);
                if (changes.Revisions[^1].Revision == position)
                    continue;
                // etcd keeps a watch open even if it no longer admits the agent.
                findings.ThrowIfStalled(except: Activity);

                await leases.SendAsync(changes, async next => status = await standby.ApplyAsync(status, next, stop), stop);
                if (status.Header.Revision > position)
                    NoteProgress();
            }
        }
        finally
        {
            findings.IsWatching = false;
        }
    }

    private void NoteProgress()
    {
        findings.IsWatching = true;
        findings.NoteSuccess(Activity);
    }

    /// <summary>A restored etcd keeps its cluster ID, and may already have passed the standby's revision with other writes.</summary>
    private async Task VerifyAsync(SourceRevision applied, CancellationToken stop)
    {
        foreach (var change in applied.Changes.Reverse().DistinctBy(static change => change.Kv.Key).Take(VerifiedKeys))
        {
            var own = await standby.RangeAsync(new() { Key = change.Kv.Key, Revision = applied.Revision, Serializable = true }, stop);
            if (!Equals(own.Kvs.SingleOrDefault(), change.Type == Event.Types.EventType.Delete ? null : change.Kv))
            {
                throw new StallException(
                    $"revision {applied.Revision} differs in the source, so the source was restored or replaced", isDivergence: true);
            }
        }
    }
}
