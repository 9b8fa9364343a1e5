// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node;
using Raft.Node.Ports;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Simulation.Members;

namespace Raft.Simulation.Mutations;

/// <summary>Mutations that break the lease expiry rules.</summary>
internal static class LeaseMutations
{
    public static IReadOnlyList<Mutation> All { get; } =
    [
        new("leases are renewed without confirmation by a quorum", new WithRules(new SkipsQuorum())),
        new("a new leader uses the lease deadlines of its earlier leadership", new WithRules(new KeepsOldDeadlines())),
        new("a lease is renewed after its revocation was proposed", new WithRules(new RenewsRevokedLeases())),
        new("a lease's time counts from a tick that has begun", new WithRules(new CountsPartialTicks())),
        new("a lease takes over an age that a renewal has outdated", new WithRules(new AdoptsOutdatedAges())),
        new("followers renew leases without the leader", new WithLocalRenewals()),
        new("a follower's old term confirms a renewal", new WithOldTerms()),
        new(
            "leases expire after half of their time to live",
            new WithOptions(static options => options with { TickMs = 2 * options.TickMs })),
        new("leases never expire", new WithOptions(static options => options with { LeasesRevokedPerSecond = 0 })),
    ];

    private sealed class WithRules(LeaseRules rules) : Components
    {
        public override NodeOptions Options(NodeOptions options) => options with { LeaseRules = rules };
    }

    private sealed class WithOptions(Func<NodeOptions, NodeOptions> change) : Components
    {
        public override NodeOptions Options(NodeOptions options) => change(options);
    }

    private sealed class SkipsQuorum : LeaseRules
    {
        public override bool ConfirmsLeadership => false;
    }

    private sealed class KeepsOldDeadlines : LeaseRules
    {
        public override long DeadlineAfterElection(long known, long full) => known > 0 ? known : full;
    }

    private sealed class RenewsRevokedLeases : LeaseRules
    {
        public override bool CanRenewExpired => true;
    }

    private sealed class CountsPartialTicks : LeaseRules
    {
        public override int PartialTicks => 0;
    }

    private sealed class AdoptsOutdatedAges : LeaseRules
    {
        public override bool IsAgeCurrent(bool isRenewed, bool isFromPreviousTerm) => isFromPreviousTerm;
    }

    private sealed class WithLocalRenewals : Components
    {
        public override IForwarder Forwarder(SimulatedMember member) => new RenewsLocally(member);
    }

    private sealed class WithOldTerms : Components
    {
        public override IForwarder Forwarder(SimulatedMember member) => new KeepsOldTerm(member);
    }

    /// <summary>Sends each renewal to the leader of an earlier one, and with its term, until that leader refuses.</summary>
    private sealed class KeepsOldTerm(SimulatedMember member) : IForwarder
    {
        private (MemberId Leader, ulong Term)? _earlier;

        public async Task<ForwardResponse> ForwardAsync(MemberId leader, ForwardRequest request, CancellationToken cancellation)
        {
            if (request.LeaseKeepAlive is null)
                return await member.Ports.ForwardAsync(leader, request, cancellation).ConfigureAwait(false);

            var earlier = _earlier ??= (leader, request.Term);
            request.Term = earlier.Term;
            try
            {
                return await member.Ports.ForwardAsync(earlier.Leader, request, cancellation).ConfigureAwait(false);
            }
            catch (Exception error) when (error is ForwardingException { IsDefiniteError: true } or RequestRejectedException)
            {
                _earlier = null;
                throw;
            }
        }

        public Task<LogIndex> ReadIndexAsync(MemberId leader, Term term, CancellationToken cancellation) =>
            member.Ports.ReadIndexAsync(leader, term, cancellation);

        public Task<bool> PingAsync(MemberId leader, bool isLarge) => member.Ports.PingAsync(leader, isLarge);
    }

    private sealed class RenewsLocally(SimulatedMember member) : IForwarder
    {
        public Task<ForwardResponse> ForwardAsync(MemberId leader, ForwardRequest request, CancellationToken cancellation)
        {
            if (request.LeaseKeepAlive is not { } renewal)
                return member.Ports.ForwardAsync(leader, request, cancellation);
            using var view = member.Node!.Store.OpenView();
            return Task.FromResult(
                new ForwardResponse
                {
                    LeaseKeepAlive = new LeaseKeepAliveResponse { ID = renewal.ID, TTL = view.FindLease(renewal.ID)?.TtlSeconds ?? 0 },
                });
        }

        public Task<LogIndex> ReadIndexAsync(MemberId leader, Term term, CancellationToken cancellation) =>
            member.Ports.ReadIndexAsync(leader, term, cancellation);

        public Task<bool> PingAsync(MemberId leader, bool isLarge) => member.Ports.PingAsync(leader, isLarge);
    }
}
