// SPDX-License-Identifier: Apache-2.0

namespace Raft.Storage.Ordered;

public sealed partial class RocksStore
{
    /// <summary>Returns the files that the next start needs. Thread-safe.</summary>
    public IEnumerable<NeededFile> ListNeededFiles()
    {
        var generation = Acquire();
        try
        {
            // RocksDB has a file of the same name, which names its list of table files.
            var pointer = Path.Combine(generation.Path, CurrentName);
            var names = generation.Database.ListTableFiles().Concat(TryReadLines(pointer)).Prepend(CurrentName);
            return [new(Path.Combine(_path, CurrentName)), .. names.Select(name => new NeededFile(Path.Combine(generation.Path, name)))];
        }
        finally
        {
            generation.Release();
        }
    }

    private static string[] TryReadLines(string path)
    {
        try
        {
            return File.ReadAllLines(path);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }
}
