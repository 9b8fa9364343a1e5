// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.World.Checks;

namespace Raft.World;

/// <summary>Checks that a healed cluster commits a new write, although each member stops as soon as its removal is applied.</summary>
internal sealed class RecoveryCheck(Cluster cluster)
{
    /// <summary>Two of the longest election timeouts, which double with each of three failed elections.</summary>
    private const int WaitMsMax = 2 * 8 * 2 * Cluster.ElectionTicks * Cluster.TickMs;

    private readonly long _deadline = cluster.Now + WaitMsMax;
    private EntryId _write;

    /// <summary>Returns whether the check is complete. Call this after each event.</summary>
    public bool Observe()
    {
        foreach (var member in cluster.Members)
        {
            if (member.Core is not null && cluster.WasRemoved(member.Id))
                member.Stop(losesPower: true);
        }

        if (cluster.Leader is { Core: { } core } leader)
        {
            if (core.Term != _write.Term)
                leader.Do(_ => _write = core.Propose("ok"u8.ToArray()).Entry);
            else if (core.State.LastApplied >= _write.Index)
                return true;
        }

        if (cluster.Now < _deadline)
            return false;
        var voters = string.Join(", ", cluster.Configuration.Voters);
        cluster.Report(SafetyRule.Progress, $"the voters ({voters}) have committed nothing for {WaitMsMax / 1000} s without faults", null);
        return true;
    }
}
