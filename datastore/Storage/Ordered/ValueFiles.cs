// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Raft.Storage.Rocks;

namespace Raft.Storage.Ordered;

/// <summary>The sizes of the files of large values, in bytes.</summary>
/// <param name="UncompressedBytes">The values with their indexes and filters. Compression does not change it.</param>
internal readonly record struct ValueFiles(long DiskBytes, long UncompressedBytes)
{
    /// <summary>Adds up the properties of all files, which takes RocksDB's mutex for a few microseconds per file.</summary>
    public static ValueFiles Measure(RocksDatabase database, nint family)
    {
        var disk = database.GetProperty("rocksdb.live-sst-files-size", family);

        // A file that cannot be read has no properties. The next read of it reports the damage.
        if (database.GetText("rocksdb.aggregated-table-properties", family)?.Split("; ") is not { } properties)
        {
            return new(disk, disk);
        }

        return new(disk, Find("raw value size") + Find("index block size") + Find("filter block size"));

        long Find(string name) => long.Parse(
            properties.First(property => property.StartsWith(name, StringComparison.Ordinal)).Split('=')[^1], CultureInfo.InvariantCulture);
    }
}
