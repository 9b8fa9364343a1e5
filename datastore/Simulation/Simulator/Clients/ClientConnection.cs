// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue;
using Raft.Node;
using Raft.Simulation.Members;
using Raft.World;

namespace Raft.Simulation.Clients;

/// <summary>A client's connection to a member, which may be a follower. Requests are sent one at a time.</summary>
/// <param name="cluster">The simulator that runs the client.</param>
/// <param name="random">The source of randomness.</param>
/// <param name="isSticky">
/// Whether the client stays connected to a leader as long as that member responds and considers itself the leader.
/// </param>
internal sealed class ClientConnection(ClusterUnderTest cluster, SeededRandom random, bool isSticky)
{
    private const int TimeoutMs = 9_000;

    private int _call;

    public SimulatedMember? Member { get; private set; }

    public bool IsSticky => isSticky;

    /// <summary>
    /// Returns the members that clients may connect to: every member that ever existed during the fault phase, and only the current voters
    /// during recovery.
    /// </summary>
    public static List<SimulatedMember> Known(ClusterUnderTest cluster) => !cluster.IsHealing
        ? [.. cluster.Members]
        : [.. cluster.Members.Where(member => cluster.Membership.LatestConfiguration.Voters.Contains(member.Id))];

    /// <summary>Drops the connection, so that the next request selects a member again.</summary>
    public void Disconnect() => Member = null;

    /// <summary>
    /// Sends a request. Calls <paramref name="onResponse"/> with the response, or <paramref name="onFailure"/> with the reason and whether
    /// the error is definite.
    /// </summary>
    public void Call(Func<Node.Node, Task<CommandResult>> send, Action<CommandResult> onResponse, Action<bool, string> onFailure)
    {
        var call = ++_call;
        void Complete(Action action)
        {
            if (call != _call)
                return;
            _call++;
            action();
        }

        Member = Choose();
        if (Member.Node is not { } node)
        {
            // The request was never sent, so the error is definite.
            Complete(() => onFailure(true, "connection refused"));
            return;
        }

        var (member, incarnation) = (Member, Member.Incarnation);
        cluster.Scheduler.Schedule(TimeoutMs, () => Complete(() => onFailure(false, "timeout")));
        cluster.Scheduler.OnCompleted(send(node), sent => Complete(() =>
        {
            if (member.Incarnation != incarnation)
                onFailure(false, "connection lost");
            else if (sent.Exception?.InnerException is RequestRejectedException rejection)
                onFailure(rejection.IsDefiniteError, rejection.Message);
            else
                onResponse(sent.Result);
        }));
    }

    private SimulatedMember Choose()
    {
        var leaders = cluster.Leaders.ToList(); // Includes members that do not know yet that they were deposed.
        if (isSticky && !cluster.IsHealing && leaders.Count > 0)
            return Member is { IsUp: true, IsLeader: true } ? Member : random.Pick(leaders);
        if (Member is not { IsUp: true } || random.Below(20) == 0)
            return random.Pick(Known(cluster));
        return random.Chance(cluster.Settings.PrefersLeaderChance) && leaders.Count > 0 ? random.Pick(leaders) : Member;
    }
}
