// SPDX-License-Identifier: Apache-2.0

namespace Raft.Storage;

/// <summary>A file without which a member could not start again. While it runs, it has the file open or does not read it.</summary>
/// <param name="BytesMin">The length that it has had at least.</param>
public readonly record struct NeededFile(string Path, long BytesMin = 1)
{
    /// <summary>Describes a needed file that has been removed or cut short. Returns null if there is none.</summary>
    /// <param name="list">Returns the files that are needed at the moment.</param>
    public static string? FindLoss(Func<IEnumerable<NeededFile>> list)
    {
        // The member itself renames and deletes files, so a loss counts only if the file is still needed afterwards.
        var losses = (from file in list() let loss = file.DescribeLoss() where loss is not null select (file.Path, Text: loss)).ToList();
        HashSet<string> needed = losses.Count == 0 ? [] : [.. list().Select(static file => file.Path)];
        return losses.Find(loss => needed.Contains(loss.Path)).Text;
    }

    private string? DescribeLoss()
    {
        try
        {
            return new FileInfo(Path).Length < BytesMin ? $"'{Path}' has been truncated" : null;
        }
        catch (Exception error) when (error is FileNotFoundException or DirectoryNotFoundException)
        {
            return $"'{Path}' has been removed";
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return null; // a failing volume, or a wrong mode, leaves the data intact
        }
    }
}
