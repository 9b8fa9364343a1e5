// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node.Ports;
using Raft.Protocol.V1;
using Raft.Simulation.Members;

namespace Raft.Simulation.Mutations;

/// <summary>Mutations that break the rules for requests that a follower forwards to the leader.</summary>
internal static class ForwardingMutations
{
    public static IReadOnlyList<Mutation> All { get; } =
    [
        Broken("a lost response is treated as a request that was not executed", static member => new TreatsFailureAsDefinite(member)),
        Broken("followers serve linearizable reads without the leader", static member => new ReadsLocally(member)),
    ];

    private static Mutation Broken(string name, Func<SimulatedMember, IForwarder> forwarder) => new(name, new WithForwarder(forwarder));

    private sealed class WithForwarder(Func<SimulatedMember, IForwarder> make) : Components
    {
        public override IForwarder Forwarder(SimulatedMember member) => make(member);
    }

    private sealed class TreatsFailureAsDefinite(SimulatedMember member) : IForwarder
    {
        public async Task<ForwardResponse> ForwardAsync(MemberId leader, ForwardRequest request, CancellationToken cancellation)
        {
            try
            {
                return await member.Ports.ForwardAsync(leader, request, cancellation).ConfigureAwait(false);
            }
            catch (ForwardingException error)
            {
                throw new ForwardingException(isDefiniteError: true, error.Message, error);
            }
        }

        public Task<LogIndex> ReadIndexAsync(MemberId leader, Term term, CancellationToken cancellation) =>
            member.Ports.ReadIndexAsync(leader, term, cancellation);

        public Task<bool> PingAsync(MemberId leader, bool isLarge) => member.Ports.PingAsync(leader, isLarge);
    }

    private sealed class ReadsLocally(SimulatedMember member) : IForwarder
    {
        public Task<ForwardResponse> ForwardAsync(MemberId leader, ForwardRequest request, CancellationToken cancellation) =>
            member.Ports.ForwardAsync(leader, request, cancellation);

        public Task<LogIndex> ReadIndexAsync(MemberId leader, Term term, CancellationToken cancellation) => Task.FromResult(LogIndex.Zero);

        public Task<bool> PingAsync(MemberId leader, bool isLarge) => member.Ports.PingAsync(leader, isLarge);
    }
}
