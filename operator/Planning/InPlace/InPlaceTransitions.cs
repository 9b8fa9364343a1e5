// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;

namespace Raft.Operator.Planning.InPlace;

/// <summary>The steps that record the next state of a restore in place.</summary>
internal static class InPlaceTransitions
{
    public static InPlaceStep.RecordInPlace Enter(ClusterView view, InPlaceStatus restore, string state, string reason) =>
        new(reason, restore with { State = state, Since = view.Now.UtcDateTime });

    public static InPlaceStep.RecordInPlace Cancel(ClusterView view, InPlaceStatus restore, string cause) =>
        Enter(view, restore with { Cause = cause }, InPlaceStates.Canceling, $"canceling the restore in place: {cause}");

    /// <summary>The proposal has a random part, so an approval can neither be given in advance nor apply to another preview.</summary>
    public static InPlaceStep.RecordInPlace Propose(ClusterView view, InPlaceStatus restore)
    {
        var consent = restore.SaveProblem is null ? "" : "/discard-current-state";
        var proposal = $"revision-{restore.Revision}/{DrawNumber(view):x8}{consent}";
        return Enter(view, restore with { Proposal = proposal }, InPlaceStates.Proposed, $"the restore {proposal} awaits approval");
    }

    public static uint DrawNumber(ClusterView view) => unchecked((uint)view.Observation.FreshIdentity.MemberId.Value);
}
