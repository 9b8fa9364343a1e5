// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.World.Checks;
using Raft.World.Rules;

namespace Raft.World;

/// <summary>Everything around a <see cref="ClusterMember"/>: the clock, the network and the checks.</summary>
internal interface IMemberHost
{
    /// <summary>The simulated time in milliseconds.</summary>
    long Now { get; }

    BrokenRule Rule { get; }

    void Send(ConsensusModule sender, Message message);

    void Send(FollowerRead request);

    /// <summary>Reports that a member applies an entry.</summary>
    void Apply(MemberId member, Term memberTerm, LogEntry entry);

    /// <summary>Runs a check and records any violation.</summary>
    void Check(Action<SafetyChecker> check);

    void Report(SafetyRule rule, string observation, MemberId? member);

    void Note(string text);
}
