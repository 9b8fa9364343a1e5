// SPDX-License-Identifier: Apache-2.0

namespace Raft.Consensus.State;

/// <summary>
/// Measures how one counter follows another, for example the durable index and the commit index. It notes the goal at one tick, counts the
/// ticks until that goal is reached, and then notes the next one. Requests therefore pay nothing for the measurement.
/// </summary>
internal sealed class Lag
{
    private ulong _goal;
    private ulong _reached;
    private int _waiting;
    private int _previous;

    /// <summary>Whether the goal has been reached and has not moved since.</summary>
    public bool IsIdle { get; private set; } = true;

    /// <summary>The duration of the previous measurement, or of the current one if that is longer, in ticks.</summary>
    public int Delay => Math.Max(_previous, _waiting);

    /// <summary>The number of ticks for which the counter has been short of the goal without advancing.</summary>
    public int Stuck { get; private set; }

    /// <summary>
    /// The number of ticks by which to judge the counter. Once it is late, this is the time needed for the whole goal, so that a single
    /// step does not pass for a recovery.
    /// </summary>
    public int Wait => !IsLate ? Stuck : IsIdle ? 0 : Delay;

    /// <summary>Whether <see cref="Wait"/> was too long.</summary>
    public bool IsLate { get; private set; }

    public void Tick(ulong reached, ulong goal)
    {
        Stuck = reached < _goal && reached == _reached ? Stuck + 1 : 0;
        _reached = reached;
        if (reached < _goal)
        {
            _waiting++;
            return;
        }

        if (!IsIdle)
            _previous = _waiting;
        IsIdle = goal <= _goal;
        (_waiting, _goal) = (0, goal);
    }

    /// <summary>Records whether <see cref="Wait"/> is too long. A late counter recovers only when it reaches a goal.</summary>
    public void Judge(bool isTooLong) => IsLate = isTooLong || (IsLate && _waiting > 0);
}
