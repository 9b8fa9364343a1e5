// SPDX-License-Identifier: Apache-2.0

using Raft.Storage.Ordered;

namespace Raft.Storage;

/// <summary>
/// Finds the remains of a member, and etcd's data, in a directory without an identity. A member must neither start empty over them, nor
/// delete them. All other entries belong to the administrator.
/// </summary>
internal static class Remains
{
    private static readonly HashSet<string> OwnFolders = [DataDirectory.LogName, DataDirectory.StoreName, DataDirectory.StagingName];
    private static readonly HashSet<string> Names = [.. OwnFolders, DataDirectory.ForcedName, PeersFile.Name, "member"];

    /// <summary>Returns the first of the directory's entries that may have data, or null.</summary>
    public static string? Find(string directory, IEnumerable<string> names) =>
        names.Where(Names.Contains).Order().FirstOrDefault(name => !IsLeftByWipe(new(Path.Combine(directory, name))));

    /// <summary>
    /// A process that is still ending while its directory is emptied can leave folders behind, with the marker of a damaged store, or with
    /// a table that it was just writing. Nothing can be read from these alone.
    /// </summary>
    private static bool IsLeftByWipe(DirectoryInfo folder) =>
        OwnFolders.Contains(folder.Name) && folder is { Exists: true, LinkTarget: null }
        && folder.EnumerateFiles("*", SearchOption.AllDirectories).All(IsWrittenLate);

    private static bool IsWrittenLate(FileInfo file) =>
        file.Name == StoreDamage.MarkerName
        || (file.Extension == ".sst" && file.Directory!.Name.StartsWith(RocksStore.GenerationPrefix, StringComparison.Ordinal));
}
