// SPDX-License-Identifier: Apache-2.0

using System.Runtime.InteropServices;
using Google.Protobuf;
using Raft.KeyValue.Layout;
using Raft.KeyValue.Reading;

namespace Raft.KeyValue.History;

/// <summary>
/// Finds the version created by each put in the history. A change record contains only the version that it replaced. The version that a put
/// created is therefore either the current version or stored in the next change to the same key.
/// </summary>
/// <remarks>
/// The algorithm processes the changes backwards and remembers the replaced version of each key. For the last put of each key, it tries the
/// two newest versions. It then reads later changes, for about as long as the lookups of the missing versions would take. Only versions
/// that it does not find in these ways need a lookup, which can take up to twice <see cref="StoredVersion.IndexInterval"/> steps.
/// </remarks>
internal sealed class HistoryVersions
{
    /// <summary>The number of changes that can be scanned in the time of one step of a lookup.</summary>
    private const int ChangesPerStep = 4;

    private long _foundBytes;

    /// <summary>The number of later changes that are still worth scanning.</summary>
    private long _scanBudget;

    /// <summary>For each key, the version that its next change replaced.</summary>
    private readonly Dictionary<ByteString, ReadOnlyMemory<byte>> _replacedByNext = new(KeyComparer.Instance);

    /// <summary>Maps a key to the index of its last put. The entry is removed once the version created by that put is found.</summary>
    private readonly Dictionary<ByteString, int> _missing = new(KeyComparer.Instance);

    /// <summary>Sets <see cref="HistoryChange.Version"/> on as many puts as memory allows.</summary>
    /// <param name="changes">The changes in history order. Changes that no watcher needs may be omitted.</param>
    /// <param name="scan">A scan positioned after the last change. This method advances the scan.</param>
    /// <exception cref="InvalidDataException">A version is missing.</exception>
    public void Find(Span<HistoryChange> changes, ChangeScan scan, IStateReader reader)
    {
        try
        {
            FindBackwards(changes, reader);
            FindForwards(changes, scan, reader);
            foreach (var index in _missing.Values.TakeWhile(_ => _foundBytes < reader.Sizes.FoundBytesMax))
                SetVersion(ref changes[index], LookUp(reader, changes[index]));
        }
        finally
        {
            _replacedByNext.Clear();
            _missing.Clear();
            (_foundBytes, _scanBudget) = (0, 0);
        }
    }

    private void FindBackwards(Span<HistoryChange> changes, IStateReader reader)
    {
        var replacedByNext = _replacedByNext.GetAlternateLookup<ReadOnlySpan<byte>>();
        var missing = _missing.GetAlternateLookup<ReadOnlySpan<byte>>();
        for (var i = changes.Length - 1; i >= 0 && _foundBytes < reader.Sizes.FoundBytesMax; i--)
        {
            ref var change = ref changes[i];
            ref var replaced = ref CollectionsMarshal.GetValueRefOrAddDefault(replacedByNext, change.Key, out _);
            if (change.IsDelete)
            {
                // A delete event has no new version to find.
            }
            else if (IsCreatedBy(change, replaced.Span))
            {
                SetVersion(ref change, replaced);
            }
            else if (TryFindRecent(reader, change, out var recent, out var laterPuts))
            {
                SetVersion(ref change, recent);
            }
            else if (missing.TryAdd(change.Key, i))
            {
                _scanBudget += Math.Min(ChangesPerStep * laterPuts, reader.Sizes.ChangesPerLookup);
            }
            else
            {
                // The next change to this key was filtered out because no watcher needs it, so fall back to a lookup.
                SetVersion(ref change, LookUp(reader, change));
            }

            replaced = StoredChange.ReplacedBy(change.Record);
        }
    }

    private void FindForwards(Span<HistoryChange> changes, ChangeScan scan, IStateReader reader)
    {
        var missing = _missing.GetAlternateLookup<ReadOnlySpan<byte>>();
        for (; scan.HasCurrent && _scanBudget > 0 && _foundBytes < reader.Sizes.FoundBytesMax; scan.MoveNext(), _scanBudget--)
        {
            var next = new StoredChange(scan.Record);
            if (!missing.Remove(next.Key, out _, out var index))
                continue;
            ref var change = ref changes[index];
            SetVersion(ref change, IsCreatedBy(change, next.Replaced) ? next.Replaced.ToArray() : LookUp(reader, change));
            _scanBudget = Math.Min(_scanBudget, reader.Sizes.ChangesPerLookup * _missing.Count);
        }
    }

    /// <summary>Finds the version of a put that at most one other put has followed, and perhaps a delete.</summary>
    /// <param name="laterPuts">The number of later puts to the key, or <see cref="int.MaxValue"/> if it is not known.</param>
    private static bool TryFindRecent(IStateReader reader, HistoryChange put, out ReadOnlyMemory<byte> version, out long laterPuts)
    {
        if (PairLookup.TryGetCurrentVersion(reader, put.Key, out version) && StoredVersion.IsTombstone(version.Span))
            version = PairLookup.GetReplaced(reader, StoredVersion.PositionOf(version.Span));
        laterPuts = 0;
        if (IsCreatedBy(put, version.Span))
            return true;

        laterPuts = CountLaterPuts(put, version.Span) ?? int.MaxValue;
        if (laterPuts != 1)
            return false;
        version = PairLookup.GetReplaced(reader, StoredVersion.PositionOf(version.Span));
        return IsCreatedBy(put, version.Span);
    }

    /// <summary>Counts the puts up to a later version. Returns null if a delete between the two has restarted the numbers.</summary>
    private static long? CountLaterPuts(HistoryChange put, ReadOnlySpan<byte> later)
    {
        if (later.IsEmpty)
            return null;
        var pair = new StoredPair(StoredVersion.PairOf(later));
        var replaced = new StoredChange(put.Record.Span).Replaced;
        var earlierPuts = replaced.IsEmpty ? 0 : new StoredPair(StoredVersion.PairOf(replaced)).Version;
        return pair.CreateRevision <= put.Position.Main ? pair.Version - earlierPuts - 1 : null;
    }

    private static bool IsCreatedBy(HistoryChange change, ReadOnlySpan<byte> version) =>
        !version.IsEmpty && StoredVersion.PositionOf(version) == change.Position;

    private void SetVersion(ref HistoryChange change, ReadOnlyMemory<byte> version)
    {
        change = change with { Version = version };
        _foundBytes += version.Length;
    }

    /// <summary>Finds the version that a put created, starting at the current version of its key.</summary>
    public static ReadOnlyMemory<byte> LookUp(IStateReader reader, HistoryChange change) =>
        PairLookup.TryGetCurrentVersion(reader, change.Key, out var current)
        && PairLookup.TryGetAsOf(reader, current, change.Position, out var version)
        && IsCreatedBy(change, version.Span)
            ? version
            : throw new InvalidDataException($"The pair that was put at revision {change.Position.Main} is missing.");
}
