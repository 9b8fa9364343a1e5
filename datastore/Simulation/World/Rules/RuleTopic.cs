// SPDX-License-Identifier: Apache-2.0

namespace Raft.World.Rules;

/// <summary>The part of Raft that a rule belongs to. The lab groups rules by topic, and the search selects its faults by topic.</summary>
internal enum RuleTopic
{
    Elections,
    Replication,
    Persistence,
    Reads,
    Membership,
}
