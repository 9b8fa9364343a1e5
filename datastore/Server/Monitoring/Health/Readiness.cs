// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.KeyValue.Standby;
using Raft.Node;
using Raft.Protocol.Etcd;
using Raft.Server.Lifecycle;
using Raft.Server.Lifecycle.Running;
using Raft.Server.Lifecycle.Starting;

namespace Raft.Server.Monitoring.Health;

/// <summary>Evaluates the health of the member for probes, load balancers and the operator.</summary>
internal sealed class Readiness(MemberHost host)
{
    /// <summary>Maximum number of committed but unapplied entries at which a member still counts as ready.</summary>
    private const ulong LagMax = 5_000;

    private const string NoLeader = "RAFT NO LEADER";
    private const string CatchingUp = "catching up";
    private const string Leaving = "this member is stopping";
    private const string Unpublished = "the member list does not have this member's client URLs yet";
    private const string Damaged = "the store is damaged; see the member's log";

    private volatile bool _hasCaughtUp;

    /// <summary>
    /// The <c>/livez</c> checks, which fail only if restarting the process could help. A restart does not help a member that is
    /// uninitialized, has been removed, has no leader, has an active alarm, or waits for its disk or the network.
    /// </summary>
    public IReadOnlyList<HealthCheck> LivenessChecks => [new("serializable_read", _ => new(GetReadError(mustRun: false)))];

    /// <summary>The <c>/readyz</c> checks, which pass if the member can serve all requests.</summary>
    public IReadOnlyList<HealthCheck> ReadinessChecks =>
    [
        new("data_corruption", _ => new(IsDamaged ? Damaged : IsCorrupt() ? "alarm activated: CORRUPT" : null)),
        new("serializable_read", _ => new(GetReadError(mustRun: true))),
        new("linearizable_read", GetLinearizableReadErrorAsync),
    ];

    /// <summary>
    /// The check for the pod's readiness probe. It does not contact other members, so that an overloaded cluster does not make all
    /// members unready at the same time. For the same reason, it ignores alarms, which affect the whole cluster.
    /// </summary>
    public HealthCheck FollowsLeader => new(
        "follows_leader", _ => new(host.Running?.Health.DrainingFor is null ? GetReadinessError() : "this member is about to be removed"));

    /// <summary>Passes if the member is a voter.</summary>
    public HealthCheck NonLearner => new(
        "non_learner", _ => new(host.Running is not { } member ? NotRunning : member.Node.Status.IsLearner ? "member is a learner" : null));

    /// <summary>Why load balancers must avoid a standby or a frozen source, or null. Its pods stay ready for the agent.</summary>
    public string? StandbyError => host.Running is { } member ? StandbyErrors.ForClients(member.Store.Standby)?.Message : null;

    private bool IsDamaged => host.Running is { Files.Damage.IsFound: true };

    /// <summary>Describes why the member is not running.</summary>
    private string NotRunning => host switch
    {
        { IsRemoved: true } => "this member has been removed from the cluster",
        { IsFenced: true } => "this member belongs to a cluster that a recovery has replaced",
        _ => "waiting for raft.v1.Bootstrap/Initialize",
    };

    /// <summary>
    /// Returns the problem that <c>/health</c> reports, or null if the member is healthy. As in etcd, a healthy member has a leader and no
    /// active alarms.
    /// </summary>
    /// <param name="excluded">The names of alarms to ignore.</param>
    /// <param name="serializable">Whether to report the member as healthy even if it has no leader, or is sick.</param>
    public string? GetHealthError(IReadOnlyCollection<string> excluded, bool serializable)
    {
        if (IsDamaged)
        {
            return Damaged;
        }

        if (host.Running is { } member)
        {
            using var view = member.Store.OpenView();
            var alarms = view.Alarms().Select(static alarm => alarm.Alarm.ToString().ToUpperInvariant()).Except(excluded);
            if (alarms.FirstOrDefault() is { } alarm)
            {
                return $"ALARM {alarm}";
            }
        }

        if (!serializable && StandbyError is { } standby)
        {
            return standby;
        }

        if (host is { Failure: null, Running.Health.Ailment: var ailment } && ailment.PreventsServing())
        {
            return serializable ? null : MemberHealth.Describe(ailment);
        }

        return GetReadinessError() is { } problem && !(serializable && problem is NoLeader or CatchingUp or Unpublished or Leaving)
            ? problem
            : null;
    }

    /// <summary>
    /// Returns the reason why this member cannot serve requests, or null if it is ready. Uses only local state and does not contact other
    /// members.
    /// </summary>
    public string? GetReadinessError()
    {
        if (host.Failure is { } failure)
        {
            return failure.Message;
        }

        if (host.Running is not { } member)
        {
            return NotRunning;
        }

        if (host.IsLeaving)
        {
            return Leaving;
        }

        var status = member.Node.Status.Consensus;
        if (status.Leader == MemberId.None)
        {
            return NoLeader;
        }

        // A damaged leader has no successor, so clients have nowhere else to go.
        if (IsDamaged && status.Role != Role.Leader)
        {
            return Damaged;
        }

        if (member.Health.TurnsClientsAway)
        {
            return MemberHealth.Describe(member.Health.Ailment);
        }

        if (!member.Start.HasCaughtUp)
        {
            return IsDamaged ? Damaged : CatchingUp;
        }

        // A returning member is not ready until it has caught up. Later, a burst of writes must not make it unready at once.
        var commit = _hasCaughtUp ? status.Commit : status.ClusterCommit;
        if (status.Role != Role.Leader && commit.Value - status.Applied.Value > LagMax)
        {
            return CatchingUp;
        }

        _hasCaughtUp = true;
        return member.Attributes.IsPending ? Unpublished : null;
    }

    private bool IsCorrupt()
    {
        using var view = host.Running?.Store.OpenView();
        return view?.Alarms(AlarmType.Corrupt).Count > 0;
    }

    private string? GetReadError(bool mustRun)
    {
        if (host.Failure is { } failure)
        {
            return failure.Message;
        }

        if (host.Running is not { } member)
        {
            return mustRun ? NotRunning : null;
        }

        if (mustRun && member.Start.Phase is not (StartPhase.CaughtUp or StartPhase.Stuck))
        {
            return CatchingUp;
        }

        if (!IsDamaged)
        {
            using var view = member.Store.OpenView();
            _ = view.Alarms();
        }

        return null;
    }

    /// <summary>
    /// Runs a ReadIndex round and returns the error, or null on success. A learner cannot serve linearizable reads but must become ready
    /// before it is promoted, so the check falls back to <see cref="GetReadinessError"/> for learners.
    /// </summary>
    private async ValueTask<string?> GetLinearizableReadErrorAsync(CancellationToken cancellation)
    {
        if (host.Running is not { } member)
        {
            return NotRunning;
        }

        if (host.IsLeaving)
        {
            return Leaving;
        }

        if (member.Node.Status.Consensus.Leader == MemberId.None)
        {
            return NodeError.NoLeader.Message; // fail fast, because a read would block until a leader is elected
        }

        if (member.Health.TurnsClientsAway)
        {
            return MemberHealth.Describe(member.Health.Ailment);
        }

        try
        {
            await member.Node.ReadBarrierAsync().WaitAsync(cancellation);
            return StandbyError ?? (member.Attributes.IsPending ? Unpublished : null);
        }
        catch (RequestRejectedException rejection)
        {
            return rejection.Error == NodeError.NotForLearner ? StandbyError ?? GetReadinessError() : rejection.Error.Message;
        }
    }
}
