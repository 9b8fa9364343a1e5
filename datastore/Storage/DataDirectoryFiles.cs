// SPDX-License-Identifier: Apache-2.0

using Raft.Storage.Log;
using Raft.Storage.Ordered;

namespace Raft.Storage;

/// <summary>The files of a running member.</summary>
public sealed class DataDirectoryFiles(DataDirectory directory, WriteAheadLog log, RocksStore store)
{
    /// <summary>Describes a file that the next start needs, but that has been removed or cut short. Otherwise, returns null.</summary>
    public string? FindLoss() => NeededFile.FindLoss(
        () => [new(Path.Combine(directory.Path, IdentityFile.Name)), .. log.ListNeededFiles(), .. store.ListNeededFiles()]);

    /// <summary>Creates the log's folder again if only that is gone. Otherwise, the member would stop at its next segment.</summary>
    public void KeepLogWritable()
    {
        if (DataDirectory.IsInitialized(directory.Path))
        {
            Directory.CreateDirectory(Path.Combine(directory.Path, DataDirectory.LogName));
        }
    }
}
