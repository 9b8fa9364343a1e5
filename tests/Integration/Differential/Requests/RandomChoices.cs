// SPDX-License-Identifier: Apache-2.0

namespace Raft.Differential.Tests.Requests;

/// <summary>Makes pseudorandom choices that are reproducible from a seed.</summary>
internal sealed class RandomChoices(int seed)
{
    private readonly Random _random = new(seed);

    /// <summary>Returns a number from 0 (inclusive) to the bound (exclusive).</summary>
    public int Below(int bound) => _random.Next(bound);

    /// <summary>Returns a number between two inclusive bounds.</summary>
    public int Between(int first, int last) => _random.Next(first, last + 1);

    /// <summary>Returns true with the given probability, in percent.</summary>
    public bool Percent(int chance) => _random.Next(100) < chance;

    public T Pick<T>(params ReadOnlySpan<T> choices) => choices[_random.Next(choices.Length)];

    /// <summary>Returns one of the choices. The probability of each choice is proportional to its weight.</summary>
    public T Weighted<T>(params ReadOnlySpan<(int Weight, Func<T> Make)> choices)
    {
        var total = 0;
        foreach (var (weight, _) in choices) total += weight;
        var left = _random.Next(total);
        foreach (var (weight, make) in choices)
        {
            if (left < weight) return make();
            left -= weight;
        }

        throw new InvalidOperationException("all weights are 0");
    }

    /// <summary>Returns between zero and <paramref name="max"/> values.</summary>
    public IEnumerable<T> Several<T>(int max, Func<T> make)
    {
        var count = _random.Next(max + 1);
        for (var i = 0; i < count; i++) yield return make();
    }
}
