// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using System.Text.RegularExpressions;
using Raft.Storage.Disk;

namespace Raft.Storage.Ordered;

/// <summary>
/// A read of a table file that has failed with EIO. That is how a bad sector or a checksum error of the file system shows, but also an
/// outage of shared storage, which must not cost a member its volume.
/// </summary>
internal sealed partial record FailedRead(string Path, long Offset, int Bytes)
{
    private const int Attempts = 5;
    private const int WitnessesMax = 3;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    /// <summary>Returns the read that an error message of RocksDB describes, or null for any other error.</summary>
    public static FailedRead? Parse(string error) => Pattern().Match(error) is { Success: true, Groups: var parts }
        ? new(
            parts[3].Value, long.Parse(parts[1].Value, CultureInfo.InvariantCulture),
            int.Parse(parts[2].Value, CultureInfo.InvariantCulture))
        : null;

    /// <summary>Whether the read keeps failing, while other files in its directory can be read before and after each attempt.</summary>
    /// <param name="succeeds">Repeats a read. By default, it reads the file.</param>
    public async Task<bool> ShowsDamageAsync(TimeProvider time, Func<FailedRead, bool>? succeeds = null)
    {
        succeeds ??= static read => read.Succeeds();
        for (var attempt = 0; attempt < Attempts; attempt++)
        {
            await Task.Delay(Interval, time).ConfigureAwait(false);
            if (!CanReadOthers(succeeds) || succeeds(this) || !CanReadOthers(succeeds) || !File.Exists(Path))
            {
                return false;
            }
        }

        return true;
    }

    private bool CanReadOthers(Func<FailedRead, bool> succeeds)
    {
        try
        {
            var others = new FileInfo(Path).Directory!.EnumerateFiles()
                .Where(file => file.FullName != Path && file.Length > 0).OrderBy(static file => file.LastWriteTimeUtc).Take(WitnessesMax);
            return others.Any(file => succeeds(new(file.FullName, Offset: 0, Bytes: 1)));
        }
        catch (IOException)
        {
            return false;
        }
    }

    private bool Succeeds()
    {
        try
        {
            using var file = File.OpenHandle(Path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
            NativeFile.DropCache(file);

            // A read stops before the first bad sector, and only the next one fails.
            var buffer = new byte[Bytes];
            for (var done = 0; done < Bytes && RandomAccess.Read(file, buffer.AsSpan(done), Offset + done) is > 0 and var read;)
            {
                done += read;
            }

            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }

    [GeneratedRegex(@"While pread offset (\d+) len (\d+): (.+\.sst): (Input/output|I/O) error")]
    private static partial Regex Pattern();
}
