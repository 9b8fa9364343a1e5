// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;

namespace Raft.World.Rules;

/// <summary>A deliberately broken consensus rule.</summary>
/// <param name="Topic">The part of Raft that the rule belongs to.</param>
/// <param name="Id">The identifier used in lab links. It must not change.</param>
/// <param name="Name">A description of the incorrect behaviour.</param>
/// <param name="Code">The code that contains the rule, as <c>FILE#METHOD[#FIRST[#LAST]]</c>; see the README.</param>
internal sealed record BrokenRule(RuleTopic Topic, string Id, string Name, string Code)
{
    /// <summary>The name of the method that contains the rule.</summary>
    public string Decision => Code.Split('#') is [_, var method, ..] ? method : "";

    /// <summary>The rule implementation that the members use.</summary>
    public ConsensusRules Rules { get; init; } = ConsensusRules.Standard;

    /// <summary>Transforms the hard state before it is written to disk.</summary>
    public Func<HardState, HardState> Persist { get; init; } = static state => state;

    /// <summary>Whether a follower adds reads to a request that it has already sent.</summary>
    public bool LateReadsJoin { get; init; }

    /// <summary>
    /// A scenario link, without its rule parameter, that shows the effect of breaking the rule. With the rule intact, the scenario causes
    /// no violation. Empty if a lab experiment already shows the effect.
    /// </summary>
    public string Example { get; init; } = "";

    /// <summary>Whether breaking the rule does harm only while a fault lasts.</summary>
    public bool IsAboutSickMembers { get; init; }

    /// <summary>If <c>make check</c> must find the harm, the situation in which it does.</summary>
    public string? Situation { get; init; }
}
