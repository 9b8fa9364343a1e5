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

    public ReadOnlySpan<byte> Pair => StoredVersion.PairOf(_historical.IsEmpty ? _current.Version : _historical.Span);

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
        _historical = default;
        var position = ChangePosition.EndOf(revision);
        if (!StoredVersion.PositionOf(_current.Version).IsAfter(position))
            return StoredVersion.Exists(_current.Version);
        return PairLookup.TryGetAsOf(reader, _current.Version.ToArray(), position, out _historical)
            && StoredVersion.Exists(_historical.Span);
    }
}
