// SPDX-License-Identifier: Apache-2.0

using Raft.Storage.Rocks;

namespace Raft.Storage.Migration;

/// <summary>Divides the range deletions that release 0.6.0 has written whole; see <c>DividedRanges</c> for the reason.</summary>
internal static class WholeRanges
{
    /// <summary>Nothing else may write meanwhile, because this method deletes keys that it has found absent.</summary>
    public static void Divide(RocksDatabase database)
    {
        using var batch = new WriteBatch();
        try
        {
            foreach (var family in database.FamiliesWithRangeDeletions)
            {
                foreach (var (_, key) in database.ListFiles(family))
                {
                    using var value = database.Get(snapshot: null, family, key, fillsCache: false);
                    if (!value.Exists)
                    {
                        batch.Delete(family, key);
                    }
                }
            }

            database.Write(batch);
        }
        catch (RocksException)
        {
            // A member with a damaged file must still start, because the cluster may need its vote. A later read reports the damage.
        }
    }
}
