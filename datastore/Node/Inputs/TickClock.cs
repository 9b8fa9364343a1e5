// SPDX-License-Identifier: Apache-2.0

namespace Raft.Node.Inputs;

/// <summary>The logical clock of the member. The event loop advances it; any thread can read it.</summary>
internal sealed class TickClock
{
    private long _now;

    /// <summary>The number of ticks since startup.</summary>
    public long Now => Volatile.Read(ref _now);

    public void Advance() => Volatile.Write(ref _now, _now + 1);
}
