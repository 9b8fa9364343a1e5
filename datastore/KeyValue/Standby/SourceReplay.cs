// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Google.Protobuf;
using Raft.KeyValue.Layout;
using Raft.KeyValue.Leases;
using Raft.KeyValue.Reading;
using Raft.KeyValue.Writing;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using static Raft.Protocol.Etcd.Event.Types;
using static Raft.Protocol.V1.StandbyState.Types;

namespace Raft.KeyValue.Standby;

/// <summary>Applies the revisions and the leases of a standby's source. Each revision of the source becomes exactly one here.</summary>
/// <param name="leaseChanges">Receives the leases that are created and deleted.</param>
internal sealed class SourceReplay(Overlay overlay, StandbyTable table, List<LeaseChange> leaseChanges, long unixMs)
{
    /// <summary>The TTL of a lease that the source has already revoked. A later revision deletes its keys.</summary>
    private const long EndedLeaseTtl = 10;

    /// <param name="current">The store's revision.</param>
    public StoreError? Check(SourceChanges changes, long current)
    {
        if (!table.State.IsStandby)
            return StandbyErrors.NotStandby;
        if (table.State.Divergence.Length > 0)
            return StandbyErrors.Diverged;
        if (changes.Leases.Any(static lease => lease is { ID: 0 } or { TTL: <= 0 or > LeaseTable.LargestTtl }))
            return StandbyErrors.InvalidChange;

        var (next, staged) = (current + 1, table.State.StagedChanges);
        foreach (var part in changes.Revisions.SkipWhile(part => part.Revision <= current))
        {
            var end = part.Offset + part.Changes.Count;
            if (part.Offset < 0 || part.Changes.Count == 0 || part.Changes.Any(static change => change.Kv is not { Key.IsEmpty: false }))
                return StandbyErrors.InvalidChange;
            if (part.Revision != next || part.Offset > staged || (!part.HasMore && end < staged))
                return StandbyErrors.MissingChanges;
            (next, staged) = part.HasMore ? (next, Math.Max(staged, end)) : (next + 1, 0);
        }

        return null;
    }

    /// <summary>Applies changes that have passed <see cref="Check"/>, up to the first revision that contradicts the store.</summary>
    /// <param name="beginRevision">Returns the writer for the revision after the last one that has ended.</param>
    public void Apply(SourceChanges changes, long current, Func<RevisionWriter> beginRevision, Action<RevisionWriter> endRevision)
    {
        var parts = changes.Revisions.SkipWhile(part => part.Revision <= current).ToList();
        if (table.State.Phase >= Phase.Drained)
        {
            // The leases are final, so a delayed request must not change them.
            if (parts.Count == 0)
                return;
            table.Abandon("the source has accepted a write while it was frozen", unixMs);
        }

        foreach (var lease in changes.Leases)
            SetLease(lease.ID, lease.TTL);
        foreach (var part in parts)
        {
            if (part.HasMore)
                Stage(part);
            else if (!TryComplete(part, beginRevision, endRevision))
                return;
        }

        foreach (var id in changes.EndedLeases)
            DropLease(id);
    }

    private IEnumerable<Event> SkipStaged(SourceRevision part) => part.Changes.Skip((int)(table.State.StagedChanges - part.Offset));

    private void Stage(SourceRevision part)
    {
        var end = part.Offset + part.Changes.Count;
        if (end <= table.State.StagedChanges)
            return;

        StagedChanges.Add(overlay, table.State.StagedChanges, SkipStaged(part));
        table.Change(next => next.StagedChanges = end);
    }

    private bool TryComplete(SourceRevision last, Func<RevisionWriter> beginRevision, Action<RevisionWriter> endRevision)
    {
        List<IList<Event>> staged = table.State.StagedChanges > 0 ? [.. StagedChanges.ReadParts(overlay)] : [];
        List<Event> changes = [.. staged.SelectMany(static part => part), .. SkipStaged(last)];
        if (!Fits(changes, last.Revision))
        {
            table.Diverge(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"revision {last.Revision} of the source does not fit the keys of the standby, so the source was restored or replaced"),
                unixMs);
            return false;
        }

        var writer = beginRevision();
        Write(writer, changes);
        endRevision(writer);
        if (staged.Count > 0)
        {
            StagedChanges.Delete(overlay, staged);
            table.Change(static next => next.StagedChanges = 0);
        }

        return true;
    }

    /// <summary>Whether the changes lead to the same create revisions and versions as in the source.</summary>
    private bool Fits(List<Event> changes, long revision)
    {
        var changed = new Dictionary<ByteString, (long Created, long Version)>(changes.Count, KeyComparer.Instance);
        foreach (var change in changes)
        {
            if (!changed.TryGetValue(change.Kv.Key, out var old) && PairLookup.TryGetCurrent(overlay, change.Kv.Key.Span, out var pair))
                old = (new StoredPair(pair.Span).CreateRevision, new StoredPair(pair.Span).Version);

            var isDelete = change.Type == EventType.Delete;
            var expected = isDelete ? default : (old.Version == 0 ? revision : old.Created, old.Version + 1);
            if (isDelete ? old.Version == 0 : expected != (change.Kv.CreateRevision, change.Kv.Version))
                return false;
            changed[change.Kv.Key] = expected;
        }

        return true;
    }

    private void Write(RevisionWriter writer, List<Event> changes)
    {
        // Consecutive deletions are written in bulk.
        List<byte[]> deleted = [];
        foreach (var change in changes)
        {
            if (change.Type == EventType.Delete)
            {
                deleted.Add(change.Kv.Key.ToByteArray());
                continue;
            }

            writer.Delete(deleted);
            deleted.Clear();
            if (change.Kv.Lease != 0 && LeaseTable.Find(overlay, change.Kv.Lease) is null)
                SetLease(change.Kv.Lease, EndedLeaseTtl);
            writer.Put(change.Kv.Key.Span, change.Kv.Value.Span, change.Kv.Lease);
        }

        writer.Delete(deleted);
    }

    private void SetLease(long id, long ttl)
    {
        var existing = LeaseTable.Find(overlay, id);
        if (existing?.TtlSeconds == ttl)
            return;
        if (existing is not null)
            leaseChanges.Add(new(id, null));

        overlay.Put(KeyLayout.LeaseKey(id), StoredLease.Encode(ttl, []));
        leaseChanges.Add(new(id, new(id, ttl)));
    }

    private void DropLease(long id)
    {
        if (LeaseTable.Find(overlay, id) is null || LeaseTable.Keys(overlay, id).Any())
            return;

        overlay.Delete(KeyLayout.LeaseKey(id));
        leaseChanges.Add(new(id, null));
    }
}
