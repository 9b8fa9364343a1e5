// SPDX-License-Identifier: Apache-2.0

using Raft.Storage.Disk;
using Raft.Storage.Log;

namespace Raft.Storage.Migration;

/// <summary>Converts the segments from before cluster version 9. Jobs that clean up logs delete files with their suffix.</summary>
internal static class FormerSegments
{
    /// <summary>Each file is renamed atomically, and a log opens with any mixture of names, so a crash only interrupts the work.</summary>
    /// <exception cref="CorruptLogException">The log is damaged. No files were modified.</exception>
    /// <exception cref="ForeignLogException">The log belongs to another member. No files were modified.</exception>
    public static void Migrate(IDisk disk, LogOptions options, LogIdentity identity)
    {
        var names = disk.List().Where(static name => LogFormat.SegmentNumber(name) is not null && LogFormat.HasFormerName(name)).ToList();
        if (names.Count == 0)
        {
            return;
        }

        // Under its new name, the last segment would count as truncated without zeros after its frames.
        var (end, _) = LogRecovery.Run(disk, options, identity);
        using (var last = end.File!.File)
        {
            last.SetLength(Math.Max(last.LengthBytes, end.Position + LogFormat.Alignment));
            last.Sync();
        }

        foreach (var name in names)
        {
            disk.Rename(name, Path.ChangeExtension(name, LogFormat.SegmentSuffix));
        }

        disk.SyncDirectory();
    }
}
