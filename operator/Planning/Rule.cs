// SPDX-License-Identifier: Apache-2.0

namespace Raft.Operator.Planning;

/// <summary>A planner rule.</summary>
/// <param name="Name">
/// The rule name. It is part of the API, because its CamelCase form is the reason in the <c>Progressing</c> condition.
/// </param>
/// <param name="Decide">Returns the next step, or null to defer to the next rule.</param>
/// <param name="Phase">The phase to report when this rule returns a step, or null to derive the phase from the conditions.</param>
/// <param name="Needs">A condition without which the rule is skipped.</param>
internal sealed record Rule(string Name, Func<ClusterView, Step?> Decide, string? Phase = null, Func<ClusterView, bool>? Needs = null)
{
    /// <summary>Whether the rule needs the cluster's Secrets, which a preview cannot read.</summary>
    public bool ReadsSecrets { get; init; }

    /// <summary>Whether the rule restarts a member in order to move it. The status records this, so that each is tried only once.</summary>
    public bool MovesMembers { get; init; }
}
