// SPDX-License-Identifier: Apache-2.0

using Microsoft.Win32.SafeHandles;

namespace Raft.Storage.Rocks;

/// <summary>
/// A cache of uncompressed blocks in native memory (RocksDB's HyperClockCache, which is lock-free). Each database that uses the cache
/// holds a reference to it.
/// </summary>
internal sealed class BlockCache : SafeHandleZeroOrMinusOneIsInvalid
{
    public BlockCache(long bytes)
        : base(ownsHandle: true) => SetHandle(NativeRocks.CreateCache((nuint)bytes, expectedEntryBytes: 0));

    protected override bool ReleaseHandle()
    {
        NativeRocks.DestroyCache(handle);
        return true;
    }
}
