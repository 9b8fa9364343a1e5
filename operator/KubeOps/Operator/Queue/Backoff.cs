// SPDX-License-Identifier: Apache-2.0

namespace KubeOps.Operator.Queue;

/// <summary>Exponential backoff with jitter.</summary>
/// <param name="initial">Delay after the first failure.</param>
/// <param name="random">Returns random numbers in the range [0, 1).</param>
internal sealed class Backoff(TimeSpan initial, TimeSpan maximum, Func<double> random)
{
    /// <summary>Returns a random delay between 50% and 100% of the exponential backoff.</summary>
    /// <param name="previousFailures">Number of consecutive failures before the latest one.</param>
    public TimeSpan GetDelay(int previousFailures)
    {
        var exponential = initial.TotalSeconds * Math.Pow(2, Math.Min(previousFailures, 60));
        return TimeSpan.FromSeconds(Math.Min(exponential, maximum.TotalSeconds) * (0.5 + random() / 2));
    }
}
