// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Layout;

namespace Raft.KeyValue.Reading;

/// <summary>
/// Reads a range at a historical revision. Starting with the current version of each key, it follows the linked list of earlier versions
/// back to the requested revision.
/// </summary>
internal sealed class HistoryScan(IStateReader reader, KeyRange range, long revision) : IPairScan
{
    private readonly VersionScan _current = new(reader, range);

    /// <summary>The version at the requested revision, or empty if the key has not changed since then.</summary>
    private ReadOnlyMemory<byte> _historical;

    private bool _needsLookup;

    public ReadOnlySpan<byte> Pair
    {
        get
        {
            if (_needsLookup && !LookUp())
                throw new InvalidDataException($"The history lacks a version at revision {revision}.");
            return StoredVersion.PairOf(_historical.IsEmpty ? _current.Version : _historical.Span);
        }
    }

    public bool MoveNext()
    {
        while (_current.MoveNext())
        {
            if (FindVersion())
                return true;
        }

        return false;
    }

    public void Dispose() => _current.Dispose();

    private bool FindVersion()
    {
        var pair = new StoredPair(StoredVersion.PairOf(_current.Version));
        var exists = StoredVersion.Exists(_current.Version);
        (_historical, _needsLookup) = (default, pair.ModRevision > revision);

        // A live key has existed since its create revision, so counting it needs no lookup.
        return _needsLookup ? (exists && pair.CreateRevision <= revision) || LookUp() : exists;
    }

    private bool LookUp()
    {
        _needsLookup = false;
        return PairLookup.TryGetAsOf(reader, _current.Version.ToArray(), ChangePosition.EndOf(revision), out _historical)
            && StoredVersion.Exists(_historical.Span);
    }
}
