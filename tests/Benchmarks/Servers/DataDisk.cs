// SPDX-License-Identifier: Apache-2.0

using System.Globalization;

namespace Raft.Benchmarks.Servers;

/// <summary>
/// The disk that holds the members' data. Reports the bytes written by all processes. The per-process counters (write_bytes in
/// /proc/PID/io) overcount, because Linux accounts for whole folios of up to a megabyte but writes only their dirty blocks.
/// </summary>
internal sealed class DataDisk
{
    private const int SectorBytes = 512;
    private const int SectorsWritten = 6;

    private readonly string? _statistics;

    public DataDisk(DirectoryInfo folder)
    {
        // The fields of mountinfo are: ID, parent, major:minor, root, mount point. The longest matching mount point contains the directory.
        var device = File.ReadLines("/proc/self/mountinfo")
            .Select(static line => line.Split(' '))
            .Where(mount => $"{folder.FullName}/".StartsWith(mount[4].TrimEnd('/') + "/", StringComparison.Ordinal))
            .MaxBy(static mount => mount[4].Length)?[2];
        var statistics = $"/sys/dev/block/{device}/stat";
        _statistics = File.Exists(statistics) ? statistics : null;
    }

    /// <summary>The total bytes written, or null if the data is not on a block device (for example, in a container file system).</summary>
    public long? WrittenBytes => _statistics is null
        ? null
        : SectorBytes * long.Parse(
            File.ReadAllText(_statistics).Split(' ', StringSplitOptions.RemoveEmptyEntries)[SectorsWritten], CultureInfo.InvariantCulture);
}
