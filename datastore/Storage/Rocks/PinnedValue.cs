// SPDX-License-Identifier: Apache-2.0

namespace Raft.Storage.Rocks;

/// <summary>The result of a lookup, in memory that RocksDB owns until this is disposed of.</summary>
internal readonly unsafe ref struct PinnedValue(nint handle)
{
    public bool Exists => handle != 0;

    public ReadOnlySpan<byte> Span => Exists ? new(NativeRocks.PinnedValue(handle, out var bytes), checked((int)bytes)) : default;

    public void Dispose()
    {
        if (Exists)
        {
            NativeRocks.Unpin(handle);
        }
    }
}
