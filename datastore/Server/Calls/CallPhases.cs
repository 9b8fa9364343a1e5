// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace Raft.Server.Calls;

internal enum CallPhase
{
    Other,

    /// <summary>A write waits for its write rate, its admission and its turn.</summary>
    Queued,

    /// <summary>A write is replicated and applied, or a read waits for its barrier.</summary>
    Consensus,

    /// <summary>The store is read. This includes the wait for a thread and for memory.</summary>
    Reading,
}

/// <summary>The time that a call has spent in each phase. A call that fails stays in its phase until it ends.</summary>
internal struct CallPhases
{
    private Times _times;
    private CallPhase _current;
    private long _entered;

    /// <summary>The timestamp at which the call first entered a phase, or 0, and its total time there.</summary>
    public readonly (long Started, TimeSpan Time) this[CallPhase phase] => _times[(int)phase - 1];

    /// <summary>Ends the current phase.</summary>
    public void Enter(CallPhase next)
    {
        if (next == _current)
            return;

        var now = Stopwatch.GetTimestamp();
        if (_current != CallPhase.Other)
        {
            ref var phase = ref _times[(int)_current - 1];
            phase = (phase.Started == 0 ? _entered : phase.Started, phase.Time + Stopwatch.GetElapsedTime(_entered, now));
        }

        (_current, _entered) = (next, now);
    }

    /// <summary>Ends the phase of a list, without the time for which it has waited for its client.</summary>
    public void EndReading(TimeSpan clientTime)
    {
        Enter(CallPhase.Other);
        _times[(int)CallPhase.Reading - 1].Time -= clientTime;
    }

    [InlineArray((int)CallPhase.Reading)]
    private struct Times
    {
        private (long Started, TimeSpan Time) _first;
    }
}
