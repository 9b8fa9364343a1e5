// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.KeyValue.Layout;
using Raft.KeyValue.Reading;
using Raft.Protocol.Etcd;

namespace Raft.KeyValue.Writing;

/// <summary>
/// Writes the changes of one command. The changes share one revision and have consecutive sub revisions. A command without changes does not
/// create a revision.
/// </summary>
internal sealed class RevisionWriter(Overlay overlay, ByteArena arena, List<StoreEvent> events, long revision, StoreState state)
{
    /// <summary>The number of writes per deleted key: the removal, the tombstone and the history record.</summary>
    private const int WritesPerDelete = 3;

    private int _changes;

    public bool HasChanges => _changes > 0;

    /// <summary>The current revision as seen by the remaining operations of the command.</summary>
    public long Current => HasChanges ? revision : revision - 1;

    /// <summary>Puts a key. Returns the previous key-value pair, or an empty buffer if the key did not exist.</summary>
    public ReadOnlyMemory<byte> Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long lease)
    {
        var replaced = TakeCurrent(key);
        var exists = StoredVersion.Exists(replaced.Span);
        if (StoredVersion.IsCompactedTombstone(replaced.Span, state.CompactedRevision))
        {
            overlay.LiveGrowth -= RecordSize.OfVersion(replaced.Span);
            replaced = default;
        }
        var change = CreateChange(key, replaced.Span);
        var previous = exists ? StoredVersion.PairOf(StoredChange.ReplacedBy(change)) : default;
        var old = new StoredPair(previous.Span);
        var created = exists ? old.CreateRevision : revision;

        var version = CreateVersion(key, created, old.Version + 1, value, lease);
        if (old.Lease != lease)
            MoveToLease(key, old.Lease, lease);
        Write(Event.Types.EventType.Put, key, version, change, previous);
        return previous;
    }

    /// <summary>Deletes a range. Returns the deleted key-value pairs in key order.</summary>
    public List<ReadOnlyMemory<byte>> Delete(ByteString key, ByteString end) => WriteTombstones(FindExisting(new KeyRange(key, end)));

    /// <summary>Deletes distinct keys. Skips those that do not exist.</summary>
    public void Delete(IEnumerable<byte[]> keys)
    {
        var (changes, runStart) = (new List<Memory<byte>>(), 0);
        using (var versions = new NeighborLookup(overlay, KeyLayout.Current))
        {
            foreach (var key in keys)
            {
                var version = versions.Find(key);
                if (!versions.IsNeighbor || !StoredVersion.Exists(version))
                    runStart = EndRun(changes, runStart);
                if (!StoredVersion.Exists(version))
                    continue;
                changes.Add(CreateChange(key, version));
                versions.Follow(key);
            }
        }

        EndRun(changes, runStart);
        WriteTombstones(changes);
    }

    /// <summary>
    /// Writes a change from another cluster with its original revisions and version. These cannot be derived, because earlier changes may
    /// have been compacted.
    /// </summary>
    public void Import(StoredPair pair, int sub, bool isTombstone)
    {
        var replaced = TakeCurrent(pair.Key);
        var oldLease = replaced.IsEmpty ? 0 : new StoredPair(StoredVersion.PairOf(replaced.Span)).Lease;
        var content = isTombstone ? default : pair;
        var version = CreateVersion(pair.Key, content.CreateRevision, content.Version, content.Value, content.Lease);
        if (oldLease != content.Lease)
            MoveToLease(pair.Key, oldLease, content.Lease);
        _changes = sub;
        var change = CreateChange(pair.Key, replaced.Span);
        Write(isTombstone ? Event.Types.EventType.Delete : Event.Types.EventType.Put, pair.Key, version, change, default);
    }

    private List<ReadOnlyMemory<byte>> WriteTombstones(List<Memory<byte>> changes)
    {
        if (changes.Count <= overlay.Sizes.SingleDeletesMax)
            return changes.ConvertAll(WriteTombstone);

        List<ReadOnlyMemory<byte>> deleted = [];
        events.EnsureCapacity(events.Count + changes.Count);
        overlay.WriteDistinct(WritesPerDelete * changes.Count, () => deleted = changes.ConvertAll(WriteTombstone));
        return deleted;
    }

    /// <summary>Ends a run of neighboring keys that are about to be deleted. Returns the start of the next run.</summary>
    private int EndRun(List<Memory<byte>> changes, int start)
    {
        if (overlay.WritesRanges && changes.Count - start > overlay.Sizes.SingleDeletesMax)
        {
            overlay.DeleteRange(
                KeyLayout.CurrentKey(new StoredChange(changes[start].Span).Key),
                KeyLayout.After(KeyLayout.Current, new StoredChange(changes[^1].Span).Key));
        }

        return changes.Count;
    }

    /// <summary>Replaces the version in a history record with a tombstone. Returns the deleted key-value pair.</summary>
    private ReadOnlyMemory<byte> WriteTombstone(Memory<byte> change)
    {
        var version = StoredChange.ReplacedBy(change);
        var pair = StoredVersion.PairOf(version);
        var old = new StoredPair(pair.Span);
        var tombstone = CreateVersion(old.Key, created: 0, version: 0, value: default, lease: 0);
        if (old.Lease != 0)
            MoveToLease(old.Key, old.Lease, lease: 0);
        var previous = old.ModRevision == revision ? GetAtPreviousRevision(version) : pair;
        Write(Event.Types.EventType.Delete, old.Key, tombstone, change, previous);
        return pair;
    }

    /// <summary>
    /// Returns the key-value pair at the previous revision, or an empty buffer if the key did not exist. Watchers receive it as the
    /// previous pair of a deleted key, even if an earlier change at the same revision replaced it (as in etcd). No key changes more than a
    /// few times in one revision, so there are only a few versions to skip.
    /// </summary>
    private ReadOnlyMemory<byte> GetAtPreviousRevision(ReadOnlyMemory<byte> current) =>
        PairLookup.TryGetAsOf(overlay, current, ChangePosition.EndOf(revision - 1), out var version)
        && PairLookup.TryGetPair(version, out var pair)
            ? pair
            : default;

    /// <summary>
    /// Returns history records for all existing keys in a range. They are collected up front, because the overlay must not change while a
    /// cursor is open.
    /// </summary>
    private List<Memory<byte>> FindExisting(KeyRange range)
    {
        var changes = new List<Memory<byte>>();
        if (range.IsSingleKey)
        {
            if (PairLookup.TryGetIn(overlay, KeyLayout.Current, range.First, out var version) && StoredVersion.Exists(version.Span))
                changes.Add(CreateChange(range.First, version.Span));
            return changes;
        }

        if (range.IsEmpty)
            return changes;
        using var scan = new KeyspaceScan(overlay, range, KeyLayout.Current);
        var runStart = 0;
        while (scan.MoveNext())
        {
            if (StoredVersion.Exists(scan.Version))
                changes.Add(CreateChange(key: default, scan.Version));
            else
                runStart = EndRun(changes, runStart); // a tombstone of format 4 must remain
        }

        EndRun(changes, runStart);
        return changes;
    }

    /// <summary>Creates a version without its trailer, which <see cref="Write"/> adds.</summary>
    private Memory<byte> CreateVersion(ReadOnlySpan<byte> key, long created, long version, ReadOnlySpan<byte> value, long lease)
    {
        var encoded = arena.Allocate(StoredPair.EncodedLength(key, created, revision, version, value, lease) + StoredVersion.TrailerLength);
        StoredPair.Encode(encoded.Span, key, created, revision, version, value, lease);
        return encoded;
    }

    /// <summary>Writes the new current version of a key, and moves the replaced version to the history.</summary>
    /// <param name="key">The user key.</param>
    /// <param name="version">The new version.</param>
    /// <param name="change">The history record, from <see cref="CreateChange"/>.</param>
    /// <param name="previous">The previous key-value pair for watchers.</param>
    private void Write(
        Event.Types.EventType type, ReadOnlySpan<byte> key, Memory<byte> version, Memory<byte> change, ReadOnlyMemory<byte> previous)
    {
        var position = new ChangePosition(revision, _changes);
        var replaced = StoredChange.ReplacedBy(change);
        var age = replaced.IsEmpty ? 0 : StoredVersion.AgeOf(replaced.Span) + 1;
        var isIndexed = age == StoredVersion.IndexInterval;
        if (isIndexed)
            overlay.Put(KeyLayout.IndexKey(key, position), ReadOnlyMemory<byte>.Empty);
        var isDelete = type == Event.Types.EventType.Delete;
        StoredVersion.WriteTrailer(version.Span, position.Sub, isIndexed ? 0 : age, isTombstone: isDelete);
        var storeKey = arena.CreateKey(KeyLayout.Current, key);
        if (state.SeparatesValues)
            VersionPlacement.Write(overlay, arena, storeKey, version);
        else
            overlay.Put(storeKey, version);

        var changeKey = arena.Allocate(KeyLayout.ChangeLength);
        KeyLayout.WriteChange(changeKey.Span, position);
        StoredChange.SetFlags(change.Span, isDelete, isIndexed);
        overlay.Put(changeKey, change);
        overlay.LiveGrowth += RecordSize.OfVersion(version.Span) + (replaced.IsEmpty ? RecordSize.OfChange(key, default) : 0);
        overlay.KeyGrowth += RecordSize.OfKey(version.Span) - RecordSize.OfKey(replaced.Span);
        overlay.ObsoleteBytes += replaced.Length;

        events.Add(new StoreEvent(type, revision, position.Sub, StoredVersion.PairOf(version), previous)
        {
            ReplacedValueBytes = StoredVersion.Exists(replaced.Span) ? new StoredPair(StoredVersion.PairOf(replaced.Span)).ValueLength : -1,
        });
        _changes++;
    }

    /// <summary>Moves a key from one lease to another. An ID of 0 means no lease.</summary>
    private void MoveToLease(ReadOnlySpan<byte> key, long old, long lease)
    {
        if (old != 0)
            overlay.Delete(KeyLayout.AttachedKey(old, key));
        if (lease != 0)
            overlay.Put(KeyLayout.AttachedKey(lease, key), ReadOnlyMemory<byte>.Empty);
        var growth = ((lease == 0 ? 0 : 1) - (old == 0 ? 0 : 1)) * RecordSize.OfAttachment(key);
        overlay.LiveGrowth += growth;
        overlay.KeyGrowth += growth;
    }

    /// <summary>Returns the version that a put replaces, if any, and removes the key from the deleted keys.</summary>
    private ReadOnlyMemory<byte> TakeCurrent(ReadOnlySpan<byte> key)
    {
        if (!PairLookup.TryGetIn(overlay, KeyLayout.Current, key, out var version)
            && PairLookup.TryGetIn(overlay, KeyLayout.Deleted, key, out version))
        {
            overlay.Delete(arena.CreateKey(KeyLayout.Deleted, key));
        }

        return version;
    }

    /// <summary>Creates a history record. Events and responses refer to it, so that a replaced value is in memory only once.</summary>
    private Memory<byte> CreateChange(ReadOnlySpan<byte> key, ReadOnlySpan<byte> replaced)
    {
        var change = arena.Allocate(StoredChange.EncodedLength(key, replaced));
        StoredChange.Encode(change.Span, key, replaced);
        return change;
    }
}
