// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;

namespace Raft.Operator.Planning.Reporting;

/// <summary>
/// The conditions by which kstatus, and thus Flux and Helm, judges a resource. <c>Reconciling</c> and <c>Stalled</c> exist only while they
/// are true, and exclude each other.
/// </summary>
/// <param name="Cause">The type of the condition that says why the resource is not ready, if any.</param>
internal sealed record ReadyState(Finding Ready, string? Cause = null)
{
    /// <summary>The resource will not become ready without a user, so tools can stop waiting.</summary>
    public static ReadyState Stalled(Finding why) => new(why with { Status = false }, ConditionTypes.Stalled);

    public static ReadyState Reconciling(Finding why) => new(why with { Status = false }, ConditionTypes.Reconciling);

    public static ReadyState Of(Finding ready, bool isStalled) =>
        ready.Status == true ? new(ready) : new(ready, isStalled ? ConditionTypes.Stalled : ConditionTypes.Reconciling);

    public IEnumerable<ClusterCondition> ToConditions(IList<ClusterCondition>? previous, long? generation, DateTime now)
    {
        yield return Ready.ToCondition(ConditionTypes.Ready, previous, generation, now);
        if (Cause is not null)
            yield return (Ready with { Status = true }).ToCondition(Cause, previous, generation, now);
    }
}
