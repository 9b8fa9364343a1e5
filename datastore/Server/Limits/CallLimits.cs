// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Limits;

/// <summary>What one call holds of the limits, and which of them it has met. A small call that never waits has no such object.</summary>
internal sealed class CallLimits
{
    /// <summary>The trailer that names the limit which has refused a call. A JSON response has it as a header.</summary>
    public const string TrailerName = "raft-limit";

    /// <summary>The memory of a large request. The write gate takes it over if the request waits there.</summary>
    public Reservation? RequestMemory { get; set; }

    /// <summary>The memory of a large response.</summary>
    public ResponseReservation? ResponseMemory { get; set; }

    /// <summary>The limit that has refused the call, or the latest watch of a stream.</summary>
    public Limit? RefusedBy { get; set; }

    /// <summary>The limit of the call's longest wait.</summary>
    public Limit? WaitedAt { get; private set; }

    /// <summary>The time at <see cref="WaitedAt"/>.</summary>
    public TimeSpan Waited { get; private set; }

    public void AddWait(Limit limit, TimeSpan time)
    {
        if (limit == WaitedAt)
        {
            Waited += time;
        }
        else if (time > Waited)
        {
            (WaitedAt, Waited) = (limit, time);
        }
    }
}
