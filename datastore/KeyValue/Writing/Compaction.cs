// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Layout;
using Raft.KeyValue.Reading;

namespace Raft.KeyValue.Writing;

/// <summary>
/// Deletes compacted changes from the history, a limited number at a time. With each change, it deletes the replaced version, the index
/// entry and, if the key is still deleted, its tombstone. Current versions of existing keys are not affected.
/// </summary>
/// <remarks>
/// The changes at the compacted revision itself remain until the next compaction, because a watch can start at this revision. Their
/// tombstones remain too, because the same revision may have put the key and then deleted it.
/// </remarks>
internal static class Compaction
{
    /// <summary>A step ends once it has read this many bytes of changes. Other writes wait while a step reads the changes.</summary>
    private const int StepBytes = 4 * 1024 * 1024;

    /// <summary>The number of loaded bytes after which a step ends. The lookup of a small key also loads the adjacent entries.</summary>
    private const int StepLoadedBytes = 16 * 1024 * 1024;

    /// <summary>
    /// Processes up to the given number of changes. Returns the position of the next unprocessed change and the size of the deleted keys.
    /// </summary>
    public static (ChangePosition Next, long KeyBytes) Step(Overlay overlay, StoreState state, int maxChanges, Func<bool>? shouldStop)
    {
        var obsolete = new List<byte[]>();
        var next = FindObsolete(overlay, state, maxChanges, shouldStop, obsolete);
        foreach (var key in obsolete)
            overlay.Delete(key);
        return (next, obsolete.Sum(static key => (long)key.Length));
    }

    private static ChangePosition FindObsolete(
        Overlay overlay, StoreState state, int maxChanges, Func<bool>? shouldStop, List<byte[]> obsolete)
    {
        using var cursor = overlay.OpenCursor();
        var (processed, bytes, loadedBefore) = (0, 0L, overlay.LoadedBytes);
        for (var hasCurrent = cursor.SeekAtOrAfter(KeyLayout.ChangeKey(state.NextCompaction));
            hasCurrent && cursor.Key[0] == KeyLayout.Changes;
            hasCurrent = cursor.MoveNext())
        {
            var position = KeyLayout.PositionOf(cursor.Key);
            if (position.Main >= state.CompactedRevision)
                break;
            var hasReadEnough = bytes >= StepBytes || overlay.LoadedBytes - loadedBefore >= StepLoadedBytes;
            if (processed > 0 && (processed == maxChanges || hasReadEnough || shouldStop?.Invoke() == true))
                return position;

            processed++;
            bytes += cursor.Value.Length;
            var change = new StoredChange(cursor.Value);
            if (change.IsDelete && IsCurrent(overlay, change.Key, position))
                obsolete.Add(KeyLayout.CurrentKey(change.Key));
            if (change.IsIndexed)
                obsolete.Add(KeyLayout.IndexKey(change.Key, position));
            obsolete.Add(cursor.Key.ToArray());
        }

        return new ChangePosition(state.CompactedRevision, 0);
    }

    private static bool IsCurrent(Overlay overlay, ReadOnlySpan<byte> key, ChangePosition position) =>
        PairLookup.TryGetCurrentVersion(overlay, key, out var current) && StoredVersion.PositionOf(current.Span) == position;
}
