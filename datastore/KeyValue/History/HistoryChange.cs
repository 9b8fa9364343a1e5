// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Layout;
using Raft.KeyValue.Reading;
using Raft.Protocol.Etcd;

namespace Raft.KeyValue.History;

/// <summary>A change that was read from the history.</summary>
/// <param name="Position">The position of the change.</param>
/// <param name="Record">The stored change (see <see cref="StoredChange"/>). It contains the replaced version, but not the new one.</param>
internal readonly record struct HistoryChange(ChangePosition Position, ReadOnlyMemory<byte> Record)
{
    /// <summary>The version created by a put. Empty unless <see cref="HistoryVersions"/> has found it.</summary>
    public ReadOnlyMemory<byte> Version { get; init; }

    public ReadOnlySpan<byte> Key => new StoredChange(Record.Span).Key;

    public bool IsDelete => new StoredChange(Record.Span).IsDelete;

    /// <summary>Creates the event for watchers, without loading its large values.</summary>
    /// <param name="compacted">The compacted revision. Events up to this revision have no previous key-value pair.</param>
    public StoreEvent ToEvent(IStateReader reader, long compacted) =>
        IsDelete ? ToDeleteEvent(reader, compacted) : ToPutEvent(reader, compacted);

    private StoreEvent ToDeleteEvent(IStateReader reader, long compacted)
    {
        var (revision, sub) = Position;
        var tombstone = new byte[StoredPair.EncodedLength(Key, 0, revision, 0, default, 0)];
        StoredPair.Encode(tombstone, Key, 0, revision, 0, default, 0);
        return new(Event.Types.EventType.Delete, revision, sub, tombstone, GetPrevious(reader, compacted));
    }

    private StoreEvent ToPutEvent(IStateReader reader, long compacted)
    {
        var pair = StoredVersion.PairOf(Version.IsEmpty ? HistoryVersions.LookUp(reader, this) : Version);
        var isCreated = new StoredPair(pair.Span).CreateRevision == Position.Main;
        return new(Event.Types.EventType.Put, Position.Main, Position.Sub, pair, isCreated ? default : GetPrevious(reader, compacted));
    }

    /// <summary>
    /// Returns the key-value pair as of the previous revision. This is the replaced version, unless the key was changed more than once in
    /// the same revision. As in etcd, compacted pairs are omitted even if they are still on disk.
    /// </summary>
    private ReadOnlyMemory<byte> GetPrevious(IStateReader reader, long compacted)
    {
        var revision = Position.Main;
        if (revision <= compacted)
            return default;
        return PairLookup.TryGetAsOf(reader, StoredChange.ReplacedBy(Record), ChangePosition.EndOf(revision - 1), out var version)
            && PairLookup.TryGetPair(version, out var pair) ? pair : default;
    }
}
