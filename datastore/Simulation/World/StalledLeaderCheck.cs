// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;

namespace Raft.World;

/// <summary>
/// Observes one term of a leader. If the followers commit quickly while the leader's own disk completes nothing, the leader must try to
/// transfer its leadership.
/// </summary>
internal sealed class StalledLeaderCheck(long start)
{
    public const int StalledMsMax = 4 * Cluster.ElectionTicks * Cluster.TickMs;

    private const int QuickMs = Cluster.ElectionTicks * Cluster.TickMs / 2;

    private long _committedAt = start;
    private long _workedAt = start;
    private LogIndex _durable;
    private bool _isExcused;

    /// <summary>Returns whether the leader has kept to the rule. Call this at each tick.</summary>
    /// <param name="heardAllAt">The time since which every other voter has sent a message.</param>
    public bool Holds(ConsensusModule leader, long now, long heardAllAt)
    {
        var (state, durable) = (leader.State, leader.State.Writes.DurableIndex);
        if (state.CommitIndex == state.Log.Last.Index)
            _committedAt = now;
        if (durable != _durable || durable >= state.CommitIndex)
            (_durable, _workedAt) = (durable, now);
        _isExcused |= now - _committedAt > QuickMs || state.LeaderState!.TransferTarget != MemberId.None;
        return _isExcused || now - heardAllAt > QuickMs || now - _workedAt <= StalledMsMax;
    }
}
