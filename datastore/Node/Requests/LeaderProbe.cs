// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node.Ports;

namespace Raft.Node.Requests;

/// <summary>
/// Checks that the leader would respond to forwarded requests. These use other connections than heartbeats, so a firewall can block them
/// alone. The check does not wait for client requests to fail, because an unready member gets none, and would never notice its recovery.
/// </summary>
/// <remarks>
/// If a large write of one follower is lost, either end can be the cause. All followers then send large pings. If these are lost too, the
/// leader finds that it is cut off.
/// </remarks>
internal sealed class LeaderProbe(ConsensusOptions options, ConsensusModule consensus, IForwarder forwarder)
{
    private const int SilentTimeoutsMax = 3;

    private MemberId _leader;
    private Task<bool>? _ping;
    private long _silentTicks;

    public void Tick()
    {
        if (consensus.Leader != _leader || _ping is { IsCompletedSuccessfully: true, Result: true })
            (_leader, _ping, _silentTicks) = (consensus.Leader, null, 0);

        // A leader can write to its log on the thread that reads a connection, so its stalled disk must not be blamed on this member.
        if (consensus.IsLeaderWaitingForDisk)
            _silentTicks = 0;

        var isFollowing = _leader != MemberId.None && _leader != options.Id;
        if (isFollowing && ++_silentTicks % (options.ElectionTicks / 2) == 0 && _ping is not { IsCompleted: false })
            _ping = forwarder.PingAsync(_leader, isLarge: consensus.SuspectsLinks);
        consensus.LeaderResponds(_silentTicks <= SilentTimeoutsMax * options.ElectionTicks);
    }
}
