// SPDX-License-Identifier: Apache-2.0

using Raft.AgentApi;
using Raft.Backup;
using Raft.Protocol.V1;
using Raft.Storage.Disk;

namespace Raft.Agent.Restoring;

/// <summary>
/// Restores into a snapshot file, which includes the raised revision. The IDs of a restored cluster depend on that file's checksum, so
/// only members with the same state can join each other.
/// </summary>
internal static class FileRestore
{
    /// <param name="objectName">The name of the backup's data, for error messages.</param>
    public static OfflineRestore Begin(
        string path, long? revisionBump, HistoryAncestor? parent, string objectName, Action<AgentStatus> report, CancellationToken stop)
    {
        // The temporary folder is on the volume of the file, so that the file can be moved into place.
        var directory = Path.GetDirectoryName(path)!;
        return new(directory, objectName, ExportAsync, report, stop);

        async Task<long> ExportAsync(RestoredState state, string folder)
        {
            long revision;
            var unfinished = Path.Combine(folder, "snapshot");
            await using (var file = ScratchFolder.CreatePrivateFile(unfinished))
            {
                revision = await state.ExportAsync(file, parent, revisionBump, stop);
                file.Flush(flushToDisk: true);
            }

            File.Move(unfinished, path, overwrite: false);
            new RealDisk(directory).SyncDirectory();
            return revision;
        }
    }
}
