// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.World.Checks;

namespace Raft.World;

/// <summary>A safety rule violation observed during a run.</summary>
internal sealed record Violation(long At, SafetyRule Rule, string Observation, MemberId? Member)
{
    /// <summary>
    /// The safety properties whose violation means lost or incorrect data. Other violations are only precursors of such damage.
    /// </summary>
    private static readonly SafetyRule[] Properties =
    [
        SafetyRule.ElectionSafety, SafetyRule.LeaderAppendOnly, SafetyRule.LogMatching, SafetyRule.LeaderCompleteness,
        SafetyRule.StateMachineSafety, SafetyRule.Linearizability,
    ];

    public bool IsDamage => Properties.Contains(Rule);

    /// <summary>Whether a member has stopped because it has detected an inconsistency in its own state.</summary>
    public bool IsStop => Rule == SafetyRule.InternalInvariant;
}
