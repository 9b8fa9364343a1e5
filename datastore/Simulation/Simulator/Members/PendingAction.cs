// SPDX-License-Identifier: Apache-2.0

namespace Raft.Simulation.Members;

/// <summary>
/// An action that a member runs after a delay. Scheduling it again while it is pending has no effect. The action is canceled when the
/// member stops.
/// </summary>
internal sealed class PendingAction(SimulatedMember member, Func<int> drawDelayMs, Action action)
{
    private readonly int _incarnation = member.Incarnation;
    private bool _isScheduled;

    public void Schedule()
    {
        if (_isScheduled || _incarnation != member.Incarnation)
            return;
        _isScheduled = true;
        member.After(drawDelayMs(), () =>
        {
            _isScheduled = false;
            action();
        });
    }
}
