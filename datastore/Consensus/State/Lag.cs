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
    private int _previous;
    private bool _hasReachedGoal;

    // The goal that will be noted next, and the ticks since it was first seen.
    private (ulong Goal, int Age) _next;

    /// <summary>Whether the goal has been reached and has not moved since.</summary>
    public bool IsIdle { get; private set; } = true;

    /// <summary>The age of the current goal, in ticks.</summary>
    public int Waiting { get; private set; }

    /// <summary>The number of ticks that the previous goal took, or <see cref="Waiting"/> if that is longer.</summary>
    public int Delay => Math.Max(_previous, Waiting);

    /// <summary>The number of ticks for which the counter has been short of the goal without advancing.</summary>
    public int Stuck { get; private set; }

    /// <summary>
    /// The number of ticks by which to judge the counter. Once it is late, this is the time needed for the whole goal, so that a single
    /// step does not pass for a recovery.
    /// </summary>
    public int Excess => !IsLate ? Stuck : IsIdle ? 0 : Delay;

    public bool IsLate { get; private set; }

    /// <param name="isAdvancing">Whether there is progress that the counter does not show yet.</param>
    public void Tick(ulong reached, ulong goal, bool isAdvancing = false)
    {
        _next = (goal, goal == _next.Goal && _reached < goal ? _next.Age + 1 : 0);
        _hasReachedGoal = reached >= _goal;
        Stuck = !_hasReachedGoal && reached == _reached && !isAdvancing ? Stuck + 1 : 0;
        _reached = reached;
        if (!_hasReachedGoal)
        {
            Waiting++;
            return;
        }

        if (!IsIdle)
            _previous = Waiting;
        IsIdle = goal <= _goal;
        (_goal, Waiting) = _next;
    }

    /// <summary>Records whether <see cref="Excess"/> is too long. A late counter recovers only when it reaches a goal.</summary>
    public void Judge(bool isTooLong) => IsLate = isTooLong || (IsLate && !_hasReachedGoal);
}
