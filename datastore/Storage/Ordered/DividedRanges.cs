// SPDX-License-Identifier: Apache-2.0

using Raft.Storage.Rocks;

namespace Raft.Storage.Ordered;

/// <summary>Lets RocksDB apply a range deletion in merges of the usual size, however many files it covers.</summary>
/// <remarks>
/// A merge takes all files of the next level that its file overlaps, and <see cref="FileBudget"/> refuses it if they are larger than the
/// free space. RocksDB limits that overlap by starting a new file, but it can do so only at a key. So the first key of each covered file
/// also gets a single deletion, which changes no data.
/// </remarks>
internal static class DividedRanges
{
    /// <summary>Adds the deletion of the keys from <paramref name="first"/> to before <paramref name="end"/> to a batch.</summary>
    public static void Delete(WriteBatch batch, RocksDatabase database, nint family, ReadOnlySpan<byte> first, ReadOnlySpan<byte> end)
    {
        batch.DeleteRange(family, first, end);
        foreach (var (_, key) in database.ListFiles(family, first, end))
        {
            if (first.SequenceCompareTo(key) < 0 && end.SequenceCompareTo(key) > 0)
            {
                batch.Delete(family, key);
            }
        }
    }
}
