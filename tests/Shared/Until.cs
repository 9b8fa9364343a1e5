// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;

namespace Raft.Tests;

/// <summary>Waits for a condition by polling. All test projects include this file.</summary>
internal static class Until
{
    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan ProblemInterval = TimeSpan.FromMilliseconds(300);

    /// <inheritdoc cref="TrueAsync(string, TimeSpan, Func{Task{bool}})"/>
    public static Task TrueAsync(string condition, Func<bool> isTrue) => TrueAsync(condition, () => Task.FromResult(isTrue()));

    /// <inheritdoc cref="TrueAsync(string, TimeSpan, Func{Task{bool}})"/>
    public static Task TrueAsync(string condition, Func<Task<bool>> isTrue) => TrueAsync(condition, DefaultTimeout, isTrue);

    /// <param name="condition">A description of the condition, used in the error message.</param>
    /// <param name="timeout">The maximum time to wait. Defaults to one minute.</param>
    /// <param name="isTrue">Evaluates the condition. Exceptions propagate to the caller.</param>
    /// <exception cref="TimeoutException">The condition did not become true in time.</exception>
    public static async Task TrueAsync(string condition, TimeSpan timeout, Func<Task<bool>> isTrue)
    {
        var waited = Stopwatch.StartNew();
        while (!await isTrue())
        {
            if (waited.Elapsed > timeout)
                throw new TimeoutException($"timed out after {timeout.TotalSeconds:0} s while waiting for this condition: {condition}");
            await Task.Delay(Interval, TestContext.Current.CancellationToken);
        }
    }

    /// <summary>Polls until a check no longer reports a problem. On timeout, the exception contains the last problem reported.</summary>
    /// <param name="condition">A description of the condition, used in the error message.</param>
    /// <param name="timeout">The maximum time to wait.</param>
    /// <param name="getProblem">
    /// Returns why the condition is not true, or null if it is true. Exceptions also count as problems, because pods refuse connections
    /// while they restart.
    /// </param>
    /// <exception cref="TimeoutException">The problem was not resolved in time.</exception>
    public static async Task NoProblemAsync(string condition, TimeSpan timeout, Func<CancellationToken, Task<string?>> getProblem)
    {
        string? last = "the condition was not checked";
        for (var waited = Stopwatch.StartNew(); waited.Elapsed < timeout; await Task.Delay(ProblemInterval))
        {
            using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(15));
            try
            {
                last = await getProblem(limit.Token);
            }
            catch (Exception exception) when (exception is not OutOfMemoryException)
            {
                last = $"{exception.GetType().Name}: {exception.Message}";
            }

            if (last is null)
                return;
        }

        throw new TimeoutException($"timed out after {timeout.TotalSeconds:0} s while waiting for {condition}: {last}");
    }
}
