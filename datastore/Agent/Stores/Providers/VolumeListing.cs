// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Layout;

namespace Raft.Agent.Stores.Providers;

/// <summary>Finds the files of a store among the other folders on its volume, such as lost+found. It follows no link.</summary>
/// <param name="top">The store's folder, with a final slash.</param>
internal sealed class VolumeListing(string top, ILogger logger)
{
    /// <summary>The number of folders in NAMESPACE/NAME/ID.</summary>
    private const int ClusterDepth = 3;

    private readonly List<FileInfo> _files = [];
    private readonly List<UnauthorizedAccessException> _skipped = [];

    /// <summary>Returns the files below a folder whose paths begin with <paramref name="start"/>.</summary>
    /// <exception cref="UnauthorizedAccessException">The result could lack files of a cluster.</exception>
    public List<FileInfo> Find(DirectoryInfo folder, string start)
    {
        Visit(folder, start);

        // Without any backup, the unreadable folder is probably the wanted one.
        if (_skipped.Count > 0 && !_files.Exists(static file => file.Name == ObjectNames.Manifest))
            throw _skipped[0];
        foreach (var error in _skipped)
            logger.LogWarning("Any backups in this folder are left out: {Error}", error.Message);
        return _files;
    }

    private void Visit(DirectoryInfo folder, string start)
    {
        foreach (var (entry, isLink) in Read(folder, start))
        {
            if (entry is FileInfo file && !isLink)
                _files.Add(file);
            else if (entry is DirectoryInfo inner && !isLink)
                Visit(inner, start);
            else if (entry is DirectoryInfo && start == top && Split(entry) is { Length: <= ClusterDepth } names && AreValid(names))
                logger.LogWarning("Any backups in {Folder} are left out, because it is a symbolic link", entry.FullName);
        }
    }

    private List<(FileSystemInfo Entry, bool IsLink)> Read(DirectoryInfo folder, string start)
    {
        try
        {
            return [.. folder.EnumerateFileSystemInfos().Where(entry => entry.FullName.StartsWith(start, StringComparison.Ordinal))
                .Select(static entry => (entry, entry.Attributes.HasFlag(FileAttributes.ReparsePoint)))];
        }
        catch (DirectoryNotFoundException)
        {
            return [];
        }
        catch (UnauthorizedAccessException) when (folder.FullName.Length > start.Length && !AreValid(Split(folder)))
        {
            return [];
        }
        catch (UnauthorizedAccessException error) when (start == top && folder.FullName.Length > top.Length && !IsInCluster(folder))
        {
            // Only the search for clusters lists the whole store. Restores and retention need complete lists, and use longer prefixes.
            _skipped.Add(error);
            return [];
        }
    }

    private static bool AreValid(string[] names) => names.All(ObjectNames.IsComponent);

    private bool IsInCluster(DirectoryInfo folder) => Split(folder) is [_, _, var id, ..] && id.All(char.IsAsciiHexDigitLower);

    private string[] Split(FileSystemInfo entry) => Path.GetRelativePath(top, entry.FullName).Split('/');
}
