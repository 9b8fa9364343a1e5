// SPDX-License-Identifier: Apache-2.0

using Microsoft.Extensions.Time.Testing;

namespace Raft.Limits.Tests;

internal static class FakeTime
{
    /// <summary>Advances in steps, because the code under test sets its next timer on another thread.</summary>
    public static async Task AdvanceUntilAsync(this FakeTimeProvider time, Func<bool> condition, double stepSeconds = 1)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        while (!condition())
        {
            time.Advance(TimeSpan.FromSeconds(stepSeconds));
            await Task.Delay(1, limit.Token);
        }
    }
}
