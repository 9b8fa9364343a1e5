// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using CsCheck;

namespace Raft.Tests;

/// <summary>Scales and seeds the random test cases. All test projects include this file.</summary>
internal static class RandomCases
{
    /// <summary>Whether the tests were started by <c>make test</c>, for which people wait.</summary>
    public static bool IsQuickRun { get; } = Environment.GetEnvironmentVariable("QUICK") is { Length: > 0 };

    /// <summary>Whether the slowest tests run at their full size, as in <c>make test-extended</c>.</summary>
    public static bool IsFullRun { get; } = Environment.GetEnvironmentVariable("FULL") is { Length: > 0 };

    /// <summary>For slow cases: returns the given count for a full run, a tenth of it for a quick run, and otherwise a fifth.</summary>
    public static int ScaleSlow(int count) => IsFullRun || IsQuickRun ? Scale(count) : Math.Max(1, count / 5);

    /// <summary>Returns all cases for a full run, and otherwise every fifth.</summary>
    public static IEnumerable<T> Sample<T>(IEnumerable<T> cases) => cases.Where((_, index) => IsFullRun || index % 5 == 0);

    /// <summary>Returns the given count, or a tenth of it for a quick run.</summary>
    public static int Scale(int count) => IsQuickRun ? Math.Max(1, count / 10) : count;

    /// <summary>Makes each run try the same cases; CsCheck's own seed fixes only the first. <c>CASES=7</c> selects other ones.</summary>
    public static Gen<T> Seeded<T>(this Gen<T> cases) => new SeededGen<T>(
        cases, Environment.GetEnvironmentVariable("CASES") is { Length: > 0 } set ? uint.Parse(set, CultureInfo.InvariantCulture) : 0);

    private sealed class SeededGen<T>(Gen<T> cases, uint set) : Gen<T>
    {
        private ulong _drawn;

        // Consecutive seeds would give similar cases, so multiply them by the golden ratio.
        public override T Generate(PCG pcg, Size? min, out Size size) =>
            cases.Generate(new PCG(set, unchecked(Interlocked.Increment(ref _drawn) * 0x9E3779B97F4A7C15)), min, out size);
    }
}
