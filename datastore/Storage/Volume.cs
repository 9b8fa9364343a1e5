// SPDX-License-Identifier: Apache-2.0

namespace Raft.Storage;

/// <summary>The size and the free space of the file system that contains a directory, in bytes.</summary>
public readonly record struct Volume(long TotalBytes, long FreeBytes)
{
    /// <summary>The space that takes no new data. It holds the next log segment, the effects of deletes, and one small merge.</summary>
    public long ReserveBytes => Math.Min(64L << 20, TotalBytes / 4);

    /// <summary>The free space that merges may use. The rest holds the next log segment.</summary>
    public long MergeBytes => FreeBytes - Math.Min(ReserveBytes / 4, TotalBytes / 32);

    /// <summary>A file system that reports no size, as some network file systems do, counts as unlimited.</summary>
    public static Volume Of(string directory) => new DriveInfo(Path.GetFullPath(directory)) is { TotalSize: > 0 } drive
        ? new(drive.TotalSize, drive.AvailableFreeSpace)
        : new(1L << 58, 1L << 58);
}
