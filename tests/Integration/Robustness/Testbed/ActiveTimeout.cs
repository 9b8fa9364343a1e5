// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;

namespace Raft.Robustness.Tests.Testbed;

/// <summary>
/// A timeout that ignores periods in which this process was suspended or got no CPU time, because the members are stalled during those
/// periods too.
/// </summary>
internal sealed class ActiveTimeout(TimeSpan duration)
{
    /// <summary>Maximum time that is counted between two reads of <see cref="HasExpired"/>.</summary>
    private static readonly TimeSpan IntervalMax = TimeSpan.FromSeconds(3);

    private readonly Stopwatch _sinceLast = Stopwatch.StartNew();
    private TimeSpan _spent;

    /// <summary>Whether the timeout has expired. Read it in every iteration of the wait loop.</summary>
    public bool HasExpired
    {
        get
        {
            _spent += _sinceLast.Elapsed < IntervalMax ? _sinceLast.Elapsed : IntervalMax;
            _sinceLast.Restart();
            return _spent > duration;
        }
    }

    public static ActiveTimeout OfSeconds(int seconds) => new(TimeSpan.FromSeconds(seconds));
}
