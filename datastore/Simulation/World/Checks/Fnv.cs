// SPDX-License-Identifier: Apache-2.0

using System.Numerics;
using Raft.Consensus;

namespace Raft.World.Checks;

/// <summary>The 64-bit FNV-1a hash (Fowler, Noll, Vo), which gives the same results on all machines.</summary>
internal static class Fnv
{
    public const ulong Offset = 14695981039346656037;

    private const ulong Prime = 1099511628211;

    public static ulong Mix(ulong hash, ulong value) => (BitOperations.RotateLeft(hash, 23) ^ value) * 0x9FB21C651E98DF25;

    public static ulong Mix(ulong hash, ReadOnlySpan<byte> bytes)
    {
        foreach (var value in bytes)
            hash = (hash ^ value) * Prime;
        return hash;
    }

    public static ulong Of(LogEntry entry) =>
        Mix(Mix(Mix(Mix(0, entry.Id.Term.Value), entry.Id.Index.Value), (ulong)entry.Kind), entry.Data.Span);
}
