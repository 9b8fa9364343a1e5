// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;

namespace Raft.Operator.Planning.Tests.Simulated;

internal static class Enumeration
{
    /// <summary>Runs all cases in parallel, each with its index as the seed, and reports the first failures.</summary>
    public static void RunAll<T>(IEnumerable<T> cases, Action<T, int> run)
    {
        ConcurrentBag<string> failures = [];
        Parallel.ForEach(cases.Index(), each =>
        {
            if (Record.Exception(() => run(each.Item, each.Index)) is { } error)
                failures.Add($"seed {each.Index}: {error.Message}");
        });
        Assert.True(failures.IsEmpty, $"{failures.Count} cases have failed:\n{string.Join("\n\n", failures.Order().Take(3))}");
    }
}
