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
/// The algorithm processes the changes backwards and remembers the replaced version of each key. For the last put of each key, it reads a
/// limited number of later changes. Only versions that it does not find in this way need a lookup, which can take up to twice
/// <see cref="StoredVersion.IndexInterval"/> steps.
/// </remarks>
internal sealed class HistoryVersions
{
    private long _foundBytes;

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
            _foundBytes = 0;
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
            else if (PairLookup.TryGetCurrentVersion(reader, change.Key, out var current) && IsCreatedBy(change, current.Span))
            {
                SetVersion(ref change, current);
            }
            else if (!missing.TryAdd(change.Key, i))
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
        for (var read = 0;
            scan.HasCurrent && read < reader.Sizes.ChangesPerLookup * _missing.Count && _foundBytes < reader.Sizes.FoundBytesMax;
            scan.MoveNext(), read++)
        {
            var next = new StoredChange(scan.Record);
            if (!missing.Remove(next.Key, out _, out var index))
                continue;
            ref var change = ref changes[index];
            SetVersion(ref change, IsCreatedBy(change, next.Replaced) ? next.Replaced.ToArray() : LookUp(reader, change));
        }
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
