// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node.Ports;
using Raft.Protocol.V1;
using Raft.Simulation.Members;
using Raft.World.Rules;

namespace Raft.Simulation.Mutations;

/// <summary>Mutations that break the rules of the consensus core.</summary>
internal static class CoreMutations
{
    public static IReadOnlyList<Mutation> All { get; } =
    [
        .. BrokenRules.All.Except(RarelyHarmfulRules.All)
            .Select(static rule => new Mutation(rule.Name, new WithRule(rule), rule.IsAboutSickMembers)),
    ];

    private sealed class WithRule(BrokenRule rule) : Components
    {
        public override ConsensusRules Rules => rule.Rules;

        public override IWriteAheadLog Log(SimulatedLog log) => new HardStateLog(log, rule.Persist);

        public override IForwarder Forwarder(SimulatedMember member) => rule.LateReadsJoin ? new JoinsSentRequest(member) : member.Ports;
    }

    /// <summary>Sends each request for a read index ahead of time, and lets the next reads join it while it is in flight.</summary>
    private sealed class JoinsSentRequest(SimulatedMember member) : IForwarder
    {
        private Task<LogIndex>? _sent;

        public Task<ForwardResponse> ForwardAsync(MemberId leader, ForwardRequest request, CancellationToken cancellation) =>
            member.Ports.ForwardAsync(leader, request, cancellation);

        public async Task<LogIndex> ReadIndexAsync(MemberId leader, Term term, CancellationToken cancellation)
        {
            var joined = _sent is { IsCompleted: false } ? Share(_sent) : member.Ports.ReadIndexAsync(leader, term, cancellation);
            var index = await joined.ConfigureAwait(false);
            _sent = member.Ports.ReadIndexAsync(leader, term, cancellation);
            return index;
        }

        public Task<bool> PingAsync(MemberId leader, bool isLarge) => member.Ports.PingAsync(leader, isLarge);

        /// <summary>Returns a task for one more awaiter. The second awaiter of a task would leave the simulator's thread.</summary>
        private static Task<LogIndex> Share(Task<LogIndex> task) => task
            .ContinueWith(static done => done, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default)
            .Unwrap();
    }

    /// <summary>Changes the hard state that the consensus core passes to the log.</summary>
    private sealed class HardStateLog(SimulatedLog log, Func<HardState, HardState> change) : IWriteAheadLog
    {
        public void Append(LogWrite write, Action<LogWrite, Exception?> completed) =>
            log.Append(write.HardState is { } state ? write with { HardState = change(state) } : write, completed);

        public void CompactUpTo(EntryId last) => log.CompactUpTo(last);
    }
}
