// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Connections;

/// <summary>Measures for how long a client's kernel has responded to nothing, from samples of one connection. Not thread-safe.</summary>
internal sealed class SilenceMeter
{
    private TimeSpan? _awaitingSince;

    /// <summary>Records a sample, and returns the length of the silence, or zero.</summary>
    public TimeSpan Add(TcpState state, TimeSpan now)
    {
        if (now - _awaitingSince is not { } waited || state.SinceAcknowledged < waited || !state.AwaitsResponse)
        {
            _awaitingSince = state.AwaitsResponse ? now : null;
            return TimeSpan.Zero;
        }

        // The backoff can reach two minutes, so one lost packet must not count as silence.
        var hasRetried = state.Probes > 1 || state.SinceSent < waited;
        return hasRetried ? waited : TimeSpan.Zero;
    }
}
