// SPDX-License-Identifier: Apache-2.0

using System.Text.RegularExpressions;

namespace Raft.Agent.Stores.Providers;

/// <summary>Recognizes a share that is not mounted. Its mount point is then an ordinary folder on the local disk.</summary>
/// <param name="expectedTable">The file with the file systems that should be mounted.</param>
/// <param name="mountedTable">The file with those that are, in the same format.</param>
internal sealed partial class MountCheck(string expectedTable, string mountedTable)
{
    private const int LinksMax = 40;

    public static MountCheck OfMachine { get; } = new("/etc/fstab", "/proc/self/mounts");

    /// <summary>Returns null unless the innermost file system that should hold the folder is missing.</summary>
    public string? FindProblem(string folder)
    {
        if (ReadMountPoints(expectedTable) is not [_, ..] expected || ReadMountPoints(mountedTable) is not [_, ..] mounted)
            return null;

        // Following the links of a mounted path could hang on a share that has nothing to do with the store.
        var path = Path.TrimEndingDirectorySeparator(FollowLinks(folder)) + "/";
        var innermost = mounted.Concat(expected.Except(mounted).Select(static point => FollowLinks(point)))
            .Where(point => path.StartsWith(point + "/", StringComparison.Ordinal)).MaxBy(static point => point.Length);
        return innermost is null || mounted.Contains(innermost)
            ? null
            : $"{innermost} is not mounted, so {folder} is on another disk; mount it, or remove it from {expectedTable}";
    }

    private static List<string> ReadMountPoints(string table)
    {
        try
        {
            return [.. File.ReadLines(table).Select(static line => MountPoint().Match(line)).Where(static match => match.Success)
                .Select(static match => Path.TrimEndingDirectorySeparator(Unescape(match.Groups[1].Value)))];
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    /// <summary>The tables write a space as \040.</summary>
    private static string Unescape(string field) =>
        OctalEscape().Replace(field, static escape => $"{(char)Convert.ToInt32(escape.Value[1..], 8)}");

    private static string FollowLinks(string path, int linksLeft = LinksMax)
    {
        if (Path.GetDirectoryName(path) is not { } parent)
            return path;

        var folder = FollowLinks(parent, linksLeft);
        var entry = Path.Join(folder, Path.GetFileName(path));
        return linksLeft > 0 && Path.Exists(entry) && new FileInfo(entry).LinkTarget is { } target
            ? FollowLinks(Path.TrimEndingDirectorySeparator(Path.GetFullPath(target, folder)), linksLeft - 1)
            : entry;
    }

    [GeneratedRegex(@"^\s*[^#\s]\S*\s+(/\S*)")]
    private static partial Regex MountPoint();

    [GeneratedRegex(@"\\[0-7]{3}")]
    private static partial Regex OctalEscape();
}
