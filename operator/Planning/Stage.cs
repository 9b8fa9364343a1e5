// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;
using Raft.Operator.Planning.Rules;

namespace Raft.Operator.Planning;

/// <summary>A group of rules whose results the later stages rely on.</summary>
/// <param name="Barrier">Whether the later stages must wait. It is checked only while a step is deferred.</param>
internal sealed record Stage(string Name, Func<ClusterView, bool> Barrier, ImmutableArray<Rule> Rules)
{
    /// <summary>The rule that waits at the barrier until the deferred step is due again.</summary>
    public Rule Retry => new("retry", view => view.Deferred.All is [.., { Step: var step }] && Barrier(view)
        ? new Step.Wait($"waiting to retry this step: {step.Reason}", RequeueIntervals.Medium)
        : null);
}
