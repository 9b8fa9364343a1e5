// SPDX-License-Identifier: Apache-2.0

namespace Raft.Linearizability;

/// <summary>
/// A 128-bit hash of a state or of a set of operations (Zobrist hashing: the XOR of the operation hashes). The search stores these hashes
/// instead of whole configurations. With ten million configurations, the probability of a collision is about 10^-24.
/// </summary>
internal static class Fingerprint
{
    private const ulong Odd = 0x9E3779B97F4A7C15;

    public static UInt128 Of(int operation) => Mix(0, (ulong)operation + 1);

    public static UInt128 Of(KeyState[] state)
    {
        var all = Mix(1, 0);
        foreach (var key in state)
        {
            all = Mix(all, (ulong)key.Value);
            all = Mix(all, (ulong)key.Version);
            all = Mix(all, ((ulong)key.ModRevision << 1) | (key.IsModRevisionKnown ? 1u : 0u));
        }
        return all;
    }

    private static UInt128 Mix(UInt128 seed, ulong value)
    {
        var low = Scramble((ulong)seed + (value * Odd) + Odd);
        var high = Scramble((ulong)(seed >> 64) ^ low ^ (value + Odd));
        return new UInt128(high, Scramble(low + high));
    }

    /// <summary>The finalizer of SplitMix64 (Steele, Lea, Flood 2014).</summary>
    private static ulong Scramble(ulong value)
    {
        value = (value ^ (value >> 30)) * 0xBF58476D1CE4E5B9;
        value = (value ^ (value >> 27)) * 0x94D049BB133111EB;
        return value ^ (value >> 31);
    }
}
