// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Binary;
using Raft.KeyValue.Layout;
using Raft.KeyValue.Reading;
using Raft.Protocol;

namespace Raft.KeyValue.Maintenance;

/// <summary>
/// Hashes all key-value pairs that are readable between the compacted revision and the requested revision. If a pair was replaced within
/// that range, the hash also covers the revision that replaced it. The hash is the same on all members, regardless of later revisions and
/// compaction progress.
/// </summary>
/// <remarks>
/// The hash is a sum so that it is independent of order. Members may read the same key-value pairs in a different order, because a pair can
/// be the current version on one member and already part of the history on another.
/// </remarks>
internal static class HistoryHash
{
    /// <returns>The hash, and the number of keys that exist at the requested revision.</returns>
    public static (uint Hash, long Keys) Compute(IStateReader reader, long compacted, long revision, Action<int>? read = null)
    {
        var (sum, keys) = (0UL, 0L);
        using var cursor = reader.OpenCursor();
        for (var hasCurrent = cursor.SeekAtOrAfter([KeyLayout.Current]);
            hasCurrent && cursor.Key[0] == KeyLayout.Current;
            hasCurrent = cursor.MoveNext())
        {
            read?.Invoke(cursor.Value.Length);
            sum += HashOf(reader, read, cursor.Value, long.MaxValue, revision, ref keys);
        }

        var first = KeyLayout.ChangeKey(new(Math.Max(0, compacted + 1), 0));
        for (var hasCurrent = cursor.SeekAtOrAfter(first);
            hasCurrent && cursor.Key[0] == KeyLayout.Changes;
            hasCurrent = cursor.MoveNext())
        {
            read?.Invoke(cursor.Value.Length);
            sum += HashOf(reader, read, new StoredChange(cursor.Value).Replaced, KeyLayout.PositionOf(cursor.Key).Main, revision, ref keys);
        }

        return ((uint)(sum ^ (sum >> 32)), keys);
    }

    /// <summary>
    /// Hashes one version. Returns 0 for tombstones and for versions that no reader could see, because they were created after the
    /// requested revision or were created and replaced within the same revision.
    /// </summary>
    private static ulong HashOf(
        IStateReader reader, Action<int>? read, ReadOnlySpan<byte> version, long replacedAt, long revision, ref long keys)
    {
        if (!StoredVersion.Exists(version))
            return 0;
        var pair = StoredVersion.PairOf(version);
        var stored = new StoredPair(pair);
        var created = stored.ModRevision;
        if (created > revision || created == replacedAt)
            return 0;
        if (replacedAt > revision)
            keys++;
        if (stored.IsReference)
        {
            read?.Invoke(stored.ValueLength);
            pair = LargeValues.Load(reader, stored.ValuePosition).Span;
        }
        Span<byte> end = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(end, replacedAt <= revision ? replacedAt : long.MaxValue);
        return Mix(Crc32C.Append(Crc32C.Compute(pair), end));
    }

    /// <summary>Spreads the checksum over 64 bits (finalizer of SplitMix64; Steele, Lea and Flood, OOPSLA 2014).</summary>
    private static ulong Mix(ulong checksum)
    {
        checksum += 0x9E3779B97F4A7C15;
        checksum = (checksum ^ (checksum >> 30)) * 0xBF58476D1CE4E5B9;
        checksum = (checksum ^ (checksum >> 27)) * 0x94D049BB133111EB;
        return checksum ^ (checksum >> 31);
    }
}
