// SPDX-License-Identifier: Apache-2.0

using Raft.Differential.Tests.Requests;

namespace Raft.Differential.Tests;

/// <summary>Shrinks a failing sequence by removing progressively smaller chunks, similar to Zeller's ddmin.</summary>
internal static class Shrinking
{
    /// <summary>Returns the difference that the shortest failing sequence produces, or null if no step can be omitted.</summary>
    /// <param name="steps">A sequence that ends with a difference on new servers.</param>
    /// <param name="tryAsync">Runs a sequence on new servers and returns the difference or null.</param>
    /// <param name="attemptsMax">The maximum number of calls to <paramref name="tryAsync"/>.</param>
    public static async Task<Difference?> ShortenAsync(
        IReadOnlyList<SequenceStep> steps, Func<IReadOnlyList<SequenceStep>, Task<Difference?>> tryAsync, int attemptsMax)
    {
        Difference? shortest = null;
        var part = Math.Max(1, steps.Count / 2);
        while (attemptsMax > 0)
        {
            var hasShrunk = false;
            for (var start = Math.Max(0, steps.Count - part); attemptsMax-- > 0;)
            {
                List<SequenceStep> fewer = [.. steps.Take(start), .. steps.Skip(start + part)];
                if (fewer.Count < steps.Count && await tryAsync(fewer) is { } difference)
                    (steps, shortest, hasShrunk) = (fewer, difference, true);
                if (start == 0) break;
                start = Math.Max(0, start - part);
            }

            if (part == 1 && !hasShrunk) break;
            part = Math.Max(1, part / 2);
        }

        return shortest;
    }
}
