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
internal sealed class HistoryHash(CommittedReader reader, long revision, Action<int>? read)
{
    private readonly List<(long Main, int Sub, long End)> _deferred = [];
    private ulong _sum;
    private long _keys;

    /// <returns>The hash, and the number of keys that exist at the requested revision.</returns>
    public static (uint Hash, long Keys) Compute(CommittedReader reader, long compacted, long revision, Action<int>? read = null)
    {
        var hash = new HistoryHash(reader, revision, read);
        hash.AddAll(compacted);
        return ((uint)(hash._sum ^ (hash._sum >> 32)), hash._keys);
    }

    private void AddAll(long compacted)
    {
        using var cursor = reader.OpenCursor();
        for (var hasCurrent = cursor.SeekAtOrAfter([KeyLayout.Current]);
            hasCurrent && cursor.Key[0] == KeyLayout.Current;
            hasCurrent = cursor.MoveNext())
        {
            read?.Invoke(cursor.Value.Length);
            AddVersion(cursor.Value, replacedAt: long.MaxValue);
        }

        var first = KeyLayout.ChangeKey(new(Math.Max(0, compacted + 1), 0));
        for (var hasCurrent = cursor.SeekAtOrAfter(first);
            hasCurrent && cursor.Key[0] == KeyLayout.Changes;
            hasCurrent = cursor.MoveNext())
        {
            read?.Invoke(cursor.Value.Length);
            AddVersion(new StoredChange(cursor.Value).Replaced, KeyLayout.PositionOf(cursor.Key).Main);
        }

        AddDeferred();
    }

    /// <summary>
    /// Ignores tombstones, and versions that no reader could see, because they were created after the requested revision or were created
    /// and replaced within the same revision.
    /// </summary>
    private void AddVersion(ReadOnlySpan<byte> version, long replacedAt)
    {
        if (!StoredVersion.Exists(version))
            return;

        var pair = new StoredPair(StoredVersion.PairOf(version));
        if (pair.ModRevision > revision || pair.ModRevision == replacedAt)
            return;

        _keys += replacedAt > revision ? 1 : 0;
        var end = replacedAt <= revision ? replacedAt : long.MaxValue;
        if (pair.IsReference)
            _deferred.Add((pair.ValuePosition.Main, pair.ValuePosition.Sub, end));
        else
            AddPair(StoredVersion.PairOf(version), end);
        if (_deferred.Count == reader.Sizes.DeferredValuesMax)
            AddDeferred();
    }

    private void AddDeferred()
    {
        _deferred.Sort();
        using var values = new ValueScan(reader);
        foreach (var (main, sub, end) in _deferred)
        {
            var pair = values.Load(new(main, sub));
            AddPair(pair, end);
            read?.Invoke(pair.Length);
        }

        _deferred.Clear();
    }

    /// <param name="end">The revision that replaced the pair.</param>
    private void AddPair(ReadOnlySpan<byte> pair, long end)
    {
        Span<byte> encoded = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(encoded, end);
        _sum += Mix(Crc32C.Append(Crc32C.Compute(pair), encoded));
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
