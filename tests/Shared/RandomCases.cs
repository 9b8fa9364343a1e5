// SPDX-License-Identifier: Apache-2.0

namespace Raft.Tests;

/// <summary>Scales the number of random test cases. All test projects include this file.</summary>
internal static class RandomCases
{
    /// <summary>Whether the tests were started by <c>make quick</c>, which must finish within a minute.</summary>
    public static bool IsQuickRun { get; } = Environment.GetEnvironmentVariable("QUICK") is { Length: > 0 };

    /// <summary>Returns the given count for a full run, or a tenth of it for a quick run.</summary>
    public static int Scale(int count) => IsQuickRun ? Math.Max(1, count / 10) : count;
}
