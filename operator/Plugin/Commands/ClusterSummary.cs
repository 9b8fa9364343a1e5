// SPDX-License-Identifier: Apache-2.0

using k8s;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Lineage;
using Raft.Operator.Planning.Reporting;
using Raft.Operator.Plugin.Runtime;

namespace Raft.Operator.Plugin.Commands;

/// <summary>The result of <c>status</c>: the operator's report, checked against the members, the pods and the operator itself.</summary>
/// <param name="Notice">Why figures are missing.</param>
/// <param name="Stale">True if the operator's report is out of date. The members and the tolerance are current even then.</param>
internal sealed record ClusterSummary(
    string Name, string Namespace, string? Phase, string? Activity, int Tolerance, bool? AuthEnabled, DateTime? LastVerifiedBackup,
    RecoverableRangeStatus? Recoverable, List<MemberSummary> Members, List<ProblemSummary> Problems, string? Notice, bool? Stale,
    IList<RecoverableRangeStatus>? FormerRecoverable, FollowStatus? Standby)
{
    /// <inheritdoc cref="RaftClusterStatus.Summary"/>
    public string? Headline { get; private init; }

    /// <inheritdoc cref="AccessStatus.CopiedUsers"/>
    public IList<string>? CopiedUsers { get; private init; }

    /// <inheritdoc cref="AccessStatus.CopiedRoles"/>
    public IList<string>? CopiedRoles { get; private init; }

    /// <inheritdoc cref="RaftClusterStatus.Actions"/>
    public IList<ClusterAction>? Actions { get; private init; }

    public static async Task<ClusterSummary> ReadAsync(Invocation call, RaftCluster cluster)
    {
        var status = cluster.Status ?? new();
        var findingOperator = OperatorPods.FindAsync(call);
        var survey = await MemberSurvey.TakeAsync(call, cluster);
        var isOperatorDown = (await findingOperator)?.Any(OperatorPods.IsReady) == false;

        // The operator does not ask the pods of a blocked cluster, which another tool may have started.
        var isBlocked = Invocation.Condition(cluster, ConditionTypes.Available)?.Reason == StartObstacle.Replaced;
        var staleness = isOperatorDown ? "no pod of the operator is ready, so nothing updates the status or repairs members"
            : survey.Contradiction is { } fact && !isBlocked ? $"the operator's last report is out of date: {fact}"
            : null;
        List<ProblemSummary> problems =
        [
            .. staleness is null ? [] : new ProblemSummary[]
            {
                new("StatusStale", staleness, $"if this persists, check `kubectl get pods -A -o wide -l {OperatorPods.Selector}`"),
            },
            .. Merge(FindProblems(cluster, status)),
            .. await FindUnreadyAsync<RaftUser>(call, cluster, user => (user.Spec, user.Status)),
            .. await FindUnreadyAsync<RaftRole>(call, cluster, role => (role.Spec, role.Status)),
        ];
        return new(
            cluster.Name(), cluster.Namespace(), status.Phase,
            Invocation.Condition(cluster, ConditionTypes.Progressing) is { Status: true } step ? step.Message : null,
            survey.Tolerance, status.Access?.AuthEnabled, status.Backup?.LastVerifiedAt, status.Backup?.Recoverable, survey.Members,
            problems, survey.Notice, staleness is null ? null : true, status.Backup?.Former, status.Standby)
        {
            Headline = status.Summary ?? status.Phase,
            Actions = status.Actions,
            CopiedUsers = status.Standby.RejectsWrites() ? null : status.Access?.CopiedUsers,
            CopiedRoles = status.Standby.RejectsWrites() ? null : status.Access?.CopiedRoles,
        };
    }

    /// <summary>Several conditions can have one cause. Keeps the problem whose message says the most about it.</summary>
    private static IEnumerable<ProblemSummary> Merge(IEnumerable<ProblemSummary> problems)
    {
        List<ProblemSummary> all = [.. problems.DistinctBy(one => one.Message ?? one.Reason)];
        return all.Where(one => !all.Exists(other => other != one && one.Message is { Length: > 0 } message
            && other.Message?.Contains(message, StringComparison.Ordinal) == true));
    }

    /// <summary>Users and roles that have not been applied are then only a consequence.</summary>
    private static bool IsDown(RaftCluster cluster) => Invocation.Condition(cluster, ConditionTypes.Available)?.Status == false;

    private static IEnumerable<ProblemSummary> FindProblems(RaftCluster cluster, RaftClusterStatus status)
    {
        if (status.ObservedGeneration != cluster.Generation())
            yield return new("NotObserved", "the operator has not seen the latest spec", "if this persists, check that it is running");
        if (status.Access?.Problem is { } problem && !status.Standby.RejectsWrites() && !IsDown(cluster))
            yield return new("AccessNotApplied", problem, "remove the cause; the operator then tries again");

        if (RolloutReport.FindHold(cluster) is { } hold)
            yield return new("Held", hold, "to continue, set spec.updates.hold to false");

        foreach (var found in Remedies.FindProblems(status))
            yield return found;
    }

    private static async Task<IEnumerable<ProblemSummary>> FindUnreadyAsync<T>(
        Invocation call, RaftCluster cluster, Func<T, (RaftRoleSpec Spec, RaftRoleStatus? Status)> read)
        where T : IKubernetesObject<V1ObjectMeta> =>
        from resource in cluster.Status?.Access is null || IsDown(cluster) ? [] : await call.Api.TryListAsync<T>()
        where read(resource).Spec.ClusterRef.Name == cluster.Name()
        from ready in read(resource).Status?.Conditions ?? []
        where ready.Status == "False"
        select new ProblemSummary(ready.Reason ?? "", $"{resource.Kind} {resource.Name()}: {ready.Message}", Remedy: null);
}
