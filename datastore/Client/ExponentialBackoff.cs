// SPDX-License-Identifier: Apache-2.0

namespace Raft.Client;

/// <summary>A delay that doubles after each failure, from a minimum up to a maximum.</summary>
public readonly record struct ExponentialBackoff(TimeSpan Min, TimeSpan Max)
{
    /// <param name="earlierFailures">The consecutive failures before the latest one.</param>
    public TimeSpan GetDelay(int earlierFailures)
    {
        var ticks = Math.ScaleB(Min.Ticks, earlierFailures);
        return ticks < Max.Ticks ? TimeSpan.FromTicks((long)ticks) : Max;
    }

    /// <summary>Returns between half of the delay and all of it, so that callers that have failed together do not retry together.</summary>
    /// <inheritdoc cref="GetDelay"/>
    public TimeSpan GetRandomDelay(int earlierFailures) => GetDelay(earlierFailures) * (0.5 + (Random.Shared.NextDouble() / 2));
}
