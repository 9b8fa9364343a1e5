// SPDX-License-Identifier: Apache-2.0

namespace Raft.World;

/// <summary>
/// SplitMix64 (Steele, Lea, Flood, 2014). Unlike <see cref="System.Random"/>, it produces the same numbers on every machine and
/// with every version of .NET.
/// </summary>
internal sealed class SeededRandom(ulong seed)
{
    private ulong _state = seed;

    public ulong NextUInt64()
    {
        _state += 0x9E3779B97F4A7C15;
        var mixed = _state;
        mixed = (mixed ^ (mixed >> 30)) * 0xBF58476D1CE4E5B9;
        mixed = (mixed ^ (mixed >> 27)) * 0x94D049BB133111EB;
        return mixed ^ (mixed >> 31);
    }

    /// <summary>Returns a number from 0 (inclusive) to the bound (exclusive), or 0 if the bound is 0.</summary>
    public int Below(int bound) => bound <= 0 ? 0 : (int)(NextUInt64() % (ulong)bound);

    /// <summary>Returns a number between two inclusive bounds.</summary>
    public int Between(int low, int high) => low + Below(high - low + 1);

    /// <summary>Returns true with a probability of <paramref name="inTenThousand"/>/10,000.</summary>
    public bool Chance(int inTenThousand) => Below(10_000) < inTenThousand;

    public T Pick<T>(IReadOnlyList<T> items) => items[Below(items.Count)];

    /// <summary>Creates an independent sequence, so that additional draws in one component do not affect other components.</summary>
    public SeededRandom Fork() => new(NextUInt64());
}
