// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using Raft.Consensus;
using Raft.Node.Ports;

namespace Raft.Server.Lifecycle.Running;

/// <summary>
/// Tells probes, clients and the operator what is wrong with this member. The consensus core makes the diagnosis, except if the store
/// blocks the event loop, in which case the core does not run.
/// </summary>
internal sealed class MemberHealth(Node.Node node, NodeLoop loop, IForwarder peers, TimeSpan electionTimeout, ILogger logger)
{
    private const int BlockedTimeoutsMax = 3;

    /// <summary>A drain ends by itself, so that the member gets clients again if its removal does not follow.</summary>
    private static readonly TimeSpan DrainDuration = TimeSpan.FromMinutes(1);

    private Dictionary<MemberId, Ailment> _logged = [];
    private volatile Stopwatch? _drain;

    /// <summary>The time since the member has started or lost its leader, or null while it has one.</summary>
    private volatile Stopwatch? _leaderless = Stopwatch.StartNew();

    /// <summary>The time since <see cref="Drain"/>, or null. A leader keeps its clients, so that one member is always ready.</summary>
    public TimeSpan? DrainingFor => _drain?.Elapsed is { } elapsed && elapsed < DrainDuration && !node.Status.IsLeader ? elapsed : null;

    public Ailment Ailment => IsBlocked ? Ailment.StalledStore : node.Status.Consensus.Ailment;

    /// <summary>
    /// Whether clients are better off with another member. A sick leader that still runs has found no successor, so it keeps its clients.
    /// This also ensures that a cluster which commits writes has a ready member.
    /// </summary>
    public bool TurnsClientsAway => IsBlocked || (!node.Status.IsLeader && Ailment.PreventsServing());

    /// <summary>
    /// Whether the member has had no leader for longer than an election should take. The clients of a leader that has died arrive just
    /// during the election, and etcd's client ends a watch for good if a member refuses it.
    /// </summary>
    public bool LacksLeader => _leaderless?.Elapsed > electionTimeout && node.Status.Consensus.Leader == MemberId.None;

    private bool IsBlocked => loop.BlockedFor > BlockedTimeoutsMax * electionTimeout;

    public static string Describe(Ailment ailment) => ailment switch
    {
        Ailment.DamagedStore => "the store is damaged",
        Ailment.StalledDisk => "the disk is stalled: writes to the log do not complete",
        Ailment.StalledStore => "the store is stalled: committed entries are not applied",
        Ailment.SlowDisk => "the disk is much slower than those of the other members",
        Ailment.CannotReplicate => "as the leader, it reached the other members only with heartbeats",
        Ailment.MissingEntries => "committed entries do not arrive from the leader",
        Ailment.LeaderUnreachable => "requests that it forwards to the leader get no response",
        Ailment.CatchingUp => "catching up",
        Ailment.TooSlow =>
            "it cannot catch up, because its disk or its link is slower than the writes; the leader pauses between snapshots",
        _ => $"it reports the ailment {ailment}",
    };

    /// <summary>Call this from the event loop, after each change of the status.</summary>
    public void Observe(MemberId leader) => _leaderless = leader == MemberId.None ? _leaderless ?? Stopwatch.StartNew() : null;

    /// <summary>Fails the readiness probe for a while, because the member is about to be removed.</summary>
    public void Drain() => _drain = DrainingFor is null ? Stopwatch.StartNew() : _drain;

    /// <summary>Whether another member is known to serve clients.</summary>
    public async Task<bool> IsAnotherHealthyAsync(CancellationToken stop)
    {
        var status = node.Status.Consensus;
        if (!IsBlocked)
        {
            return status.HasHealthyLeader;
        }

        // The status is as old as the blockage. Only a working leader with a quorum can confirm a read. This member sends no
        // term, because it must not count towards that quorum.
        foreach (var voter in status.Configuration.Voters.Remove(status.Id))
        {
            try
            {
                await peers.ReadIndexAsync(voter, Term.Zero, stop);
                return true;
            }
            catch (ForwardingException)
            {
                // This voter does not lead.
            }
        }

        return false;
    }

    /// <summary>Returns the ailment of this member and, on a leader, those of its followers, if they need a remedy.</summary>
    public Dictionary<MemberId, Ailment> GetKnownAilments()
    {
        var status = node.Status.Consensus;
        return status.Progress
            .Where(member => member.Key != status.Id && member.Value.RecentlyActive && !IsBlocked)
            .Select(static member => (Id: member.Key, member.Value.Ailment))
            .Prepend((status.Id, Ailment))
            .Where(static member => member.Ailment is not (Ailment.None or Ailment.CatchingUp))
            .ToDictionary();
    }

    /// <summary>Logs what has changed. The leader logs for its followers too, because a stalled disk may also hold their output.</summary>
    public void LogChanges()
    {
        var (known, status) = (GetKnownAilments(), node.Status.Consensus);
        foreach (var (member, ailment) in known.Except(_logged))
        {
            logger.MemberSick(member.Value, ailment, Describe(ailment));
        }

        // A follower that is not heard may still be sick.
        foreach (var member in _logged.Keys.Except(known.Keys))
        {
            if (member == status.Id || status.Progress.GetValueOrDefault(member).RecentlyActive)
            {
                logger.MemberRecovered(member.Value);
            }
        }

        _logged = known;
    }
}
