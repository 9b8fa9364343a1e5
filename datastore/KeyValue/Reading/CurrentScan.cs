// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Layout;

namespace Raft.KeyValue.Reading;

/// <summary>Scans a range at the current revision, skipping the tombstones of format 4.</summary>
internal sealed class CurrentScan(IStateReader reader, KeyRange range) : IPairScan
{
    private readonly KeyspaceScan _versions = new(reader, range, KeyLayout.Current);

    public ReadOnlySpan<byte> Pair => StoredVersion.PairOf(_versions.Version);

    public bool MoveNext()
    {
        while (_versions.MoveNext())
        {
            if (StoredVersion.Exists(_versions.Version))
                return true;
        }

        return false;
    }

    public void Dispose() => _versions.Dispose();
}
