// SPDX-License-Identifier: Apache-2.0

namespace Raft.Serving;

/// <summary>
/// Compares IDs that clients choose, such as lease IDs and watch IDs. The default hash of a <see cref="long"/> is the XOR of its halves, so
/// a client could put all IDs into one bucket of a hash table. This comparer uses a seeded hash function.
/// </summary>
public sealed class IdComparer : IEqualityComparer<long>
{
    public static readonly IdComparer Instance = new();

    public bool Equals(long x, long y) => x == y;

    public int GetHashCode(long obj) => HashCode.Combine((int)obj, (int)(obj >> 32));
}
