// SPDX-License-Identifier: Apache-2.0

using Raft.Storage.Disk;

namespace Raft.Storage;

/// <summary>The size and the free space of the file system that contains a directory, in bytes.</summary>
public readonly record struct Volume(long TotalBytes, long FreeBytes)
{
    private const long Unlimited = 1L << 58;

    /// <summary>The space that takes no new data. It holds the next log segment, the effects of deletes, and one small merge.</summary>
    public long ReserveBytes => Math.Min(64L << 20, TotalBytes / 4);

    /// <summary>The free space that merges may use. The rest holds the next log segment.</summary>
    public long MergeBytes => FreeBytes - Math.Min(ReserveBytes / 4, TotalBytes / 32);

    public static Volume Of(string directory)
    {
        var (total, free) = NativeFile.MeasureFileSystem(Path.GetFullPath(directory));
        return From(total, free);
    }

    /// <summary>Some network file systems report no size, or one that would overflow in calculations. Both count as unlimited.</summary>
    internal static Volume From(UInt128 totalBytes, UInt128 freeBytes) =>
        totalBytes == 0
            ? new(Unlimited, Unlimited)
            : new((long)UInt128.Min(totalBytes, Unlimited), (long)UInt128.Min(freeBytes, Unlimited));
}
