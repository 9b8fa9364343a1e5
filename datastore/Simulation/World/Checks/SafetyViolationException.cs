// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;

namespace Raft.World.Checks;

/// <summary>
/// Thrown when a safety rule is violated. The first line of the message is the observation, and the second line explains the rule.
/// </summary>
/// <param name="rule">The violated rule.</param>
/// <param name="observation">The observed violation.</param>
/// <param name="member">The member that violated the rule, or null if several members are involved.</param>
/// <param name="cause">The exception that reported the violation.</param>
internal sealed class SafetyViolationException(SafetyRule rule, string observation, MemberId? member = null, Exception? cause = null)
    : Exception($"{rule.Name}: {observation}\n{rule.Explanation}", cause)
{
    public SafetyRule Rule => rule;

    public string Observation => observation;

    public MemberId? Member => member;
}
