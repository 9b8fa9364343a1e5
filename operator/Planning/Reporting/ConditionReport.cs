// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Raft.Operator.Api;
using Raft.Operator.Planning.Lineage;
using Raft.Operator.Planning.Observation;
using Raft.Operator.Planning.Recovery;
using Raft.Operator.Planning.Rules;

namespace Raft.Operator.Planning.Reporting;

/// <summary>Computes the status conditions.</summary>
internal static class ConditionReport
{
    /// <summary>
    /// The condition reason while a cluster is being created and missing members are expected. It is used until the cluster first becomes
    /// available (for Available) or reaches its full size (for Degraded), or until a problem persists.
    /// </summary>
    public const string Creating = "Creating";

    /// <summary>The <see cref="ConditionTypes.Degraded"/> reason when a member is missing, unhealthy or still a learner.</summary>
    public const string MemberUnhealthy = "MemberUnhealthy";

    /// <summary>
    /// How long a cluster must be without a quorum before quorum loss is reported. The grace period allows for a restart followed by an
    /// election.
    /// </summary>
    private static readonly TimeSpan QuorumGrace = TimeSpan.FromSeconds(60);

    /// <summary>Time after which a new cluster that is still incomplete counts as degraded.</summary>
    private static readonly TimeSpan CreationTimeout = TimeSpan.FromMinutes(10);

    /// <summary>Returns the findings for all conditions except those of readiness and backups.</summary>
    public static List<(string Type, Finding Finding)> Create(ClusterView view, Rule rule, Step step)
    {
        var specProblems = PreconditionRule.FindProblems(view);
        var quorumProblem = FindQuorumProblem(view);
        var rest = StartReport.ExplainBlock(view) ?? HibernationReport.ExplainOutage(view) ?? InPlaceReport.ExplainOutage(view);
        var quorumLost = rest ?? QuorumLost(view, quorumProblem);
        return
        [
            (ConditionTypes.Available, rest ?? Available(view, quorumProblem, quorumLost.Status == true)),
            (ConditionTypes.Progressing, Progressing(view, rule, step)),
            (ConditionTypes.Degraded, rest ?? WithActions(view, Degraded(view, quorumProblem, quorumLost.Status == true))),
            (ConditionTypes.QuorumLost, quorumLost),
            .. Optional(ConditionTypes.RecoveryProposed, RecoveryReport.Create(view, quorumLost.Status == true)),
            .. Optional(ConditionTypes.RestoringInPlace, InPlaceReport.Create(view)),
            .. BootstrapReport.CreateConditions(view, specProblems.Count == 0),
            .. Optional(ConditionTypes.Following, StandbyReport.CreateCondition(view)),
            (ConditionTypes.NoSpace, StoreSizeReport.NoSpace(view)),
            (ConditionTypes.SpecValid, specProblems.Count == 0
                ? new Finding(true, "Valid", "the spec is valid")
                : new Finding(false, "Invalid", string.Join("; ", specProblems))),
            (ConditionTypes.ObjectsOwned, ObjectsOwned(view)),
            (ConditionTypes.StorageResized, VolumeReport.Resized(view)),
            .. Optional(ConditionTypes.MovingVolumes, VolumeReport.Moving(view)),
            .. Optional(ConditionTypes.Hibernated, HibernationReport.Create(view)),
            (ConditionTypes.UpToDate, RolloutReport.Create(view, rule, step)),
            .. Optional(ConditionTypes.UpgradeBlocked, UpgradeReport.Create(view)),
            .. RiskReport.Create(view, step),
        ];

        static (string, Finding)[] Optional(string type, Finding? finding) => finding is null ? [] : [(type, finding)];
    }

    /// <summary>Returns the time at which the cluster lost quorum, or null if it has a quorum or has not been bootstrapped.</summary>
    public static DateTimeOffset? QuorumMissingSince(ClusterView view)
    {
        if (FindQuorumProblem(view) is null)
            return null;
        return view.Status.QuorumMissingSince is { } time ? Utc(time) : view.Now;
    }

    /// <summary>
    /// Returns the reason the cluster has no quorum, or null if it has one or has not been bootstrapped. A CORRUPT alarm is not reported as
    /// quorum loss, because the operator can observe the alarm only while there is a leader and a quorum.
    /// </summary>
    private static string? FindQuorumProblem(ClusterView view) =>
        view is { Bootstrapped: true, IsParked: false } && !view.CorruptMembers.Any() && !view.Observation.Bootstrap.IsAccessDenied
        && StartRule.FindObstacle(view) is null
            ? QuorumRule.FindProblem(view)
            : null;

    private static Finding Available(ClusterView view, string? quorumProblem, bool quorumLost)
    {
        if (OutageReport.FindObstacle(view) is { } obstacle)
            return obstacle;
        if (view.Bootstrapped && quorumProblem is null)
        {
            if (view.CorruptMembers.Any())
                return new Finding(false, "Corrupt", "the cluster rejects writes until the corrupt member has been removed");
            if (view.AreVolumesFull)
                return new Finding(false, "ReadOnly", "the volumes are full");
            return view.HasNoSpaceAlarm
                ? new Finding(false, "ReadOnly", "the store has reached its quota")
                : new Finding(true, "QuorumHealthy", CountHealthy(view));
        }

        return !quorumLost && IsCreating(view, ConditionTypes.Available)
            ? new Finding(false, Creating, quorumProblem ?? "the cluster is being created")
            : new Finding(false, "NoQuorum", quorumProblem ?? "the cluster has not been created");
    }

    private static Finding Progressing(ClusterView view, Rule rule, Step step) => step switch
    {
        { IsBookkeeping: true } when Finding.Read(view.Status.Conditions, ConditionTypes.Progressing) is { Status: true } activity =>
            activity,
        Step.Nothing nothing => new Finding(false, "Settled", nothing.Reason),
        Step.Wait wait => new Finding(rule.Phase is not (Phases.Paused or Phases.Invalid), PascalCase(rule.Name), wait.Reason),
        _ => new Finding(true, PascalCase(rule.Name), step.Reason),
    };

    private static Finding Degraded(ClusterView view, string? quorumProblem, bool quorumLost)
    {
        // During a move, the temporary member makes up for the one that is moving.
        var isCovered = view.Move.IsActive && view.HealthyVoters >= view.Desired.Replicas;
        var incomplete = view.Slots.Where(slot => slot.Ordinal < view.Desired.Replicas && !(isCovered && IsJoining(slot))
            && !slot.IsCurrent).ToList();
        var stuck = incomplete.FirstOrDefault(slot => HasPersistentProblem(view, slot));
        var creatingSince = Previous(view, ConditionTypes.Degraded)?.LastTransitionTime is { } time ? Utc(time) : view.Now;
        var isComplete = view.Bootstrapped && quorumProblem is null && incomplete.Count == 0;
        var isCreating = !isComplete && IsCreating(view, ConditionTypes.Degraded) && view.Now - creatingSince < CreationTimeout;
        if (isCreating && !quorumLost && stuck is null)
            return new Finding(false, Creating, CountHealthy(view));

        if (DamagedMemberRule.Describe(view) is { } damage)
            return new Finding(true, "DataDamaged", WithOthers(damage, MemberActions.ListRepairs(view)));
        if (view.CorruptMembers.Contains(null))
            return new Finding(true, "DataDamaged", "the members have different data, and the corrupt member is unknown");
        if (OutageReport.FindObstacle(view) is { } obstacle)
            return obstacle with { Status = true };
        if (incomplete.Find(slot => slot.Pod?.IsOutOfMemory == true) is { } killed)
            return new Finding(true, PodTrouble.OutOfMemory, $"{killed.Name}: {killed.Trouble}; {CountHealthy(view)}");
        var ailing = view.Slots.Where(slot => slot.Ailment is not null).ToList();
        var sick = string.Concat(ailing.Select(slot => $"{slot.Name}: {slot.Ailment!.Description}; "));
        if (quorumProblem is not null)
            return new Finding(true, "NoQuorum", sick + quorumProblem);
        if (QuorumRule.DescribeOutages(view) is { } outages)
            return new Finding(true, "NodeDown", $"{sick}{CountHealthy(view)}; {outages}");
        if (sick.Length > 0)
        {
            var others = MemberActions.ListRepairs(view).ExceptBy(ailing.Select(slot => slot.Name), repair => repair.Member);
            return new Finding(true, "MemberSick", WithOthers(sick + CountHealthy(view), others));
        }

        if (incomplete.Count == 0)
            return new Finding(false, "AllHealthy", CountHealthy(view));
        if (stuck is null && Previous(view, ConditionTypes.Degraded)?.Reason == Phases.Waking && HibernationReport.IsRecent(view))
            return new Finding(false, Phases.Waking, CountHealthy(view));
        var state = view.IsRestarting(incomplete[0]) ? "is restarting" : "is not a healthy voting member";
        return stuck is not null
            ? new Finding(true, "PodTrouble", $"{stuck.Name}: {stuck.Trouble}; {CountHealthy(view)}")
            : new Finding(true, MemberUnhealthy, $"{incomplete[0].Name} {state}; {CountHealthy(view)}");
    }

    private static Finding WithActions(ClusterView view, Finding degraded) =>
        degraded.Status == true ? degraded with { Actions = MemberActions.List(view) } : degraded;

    private static string WithOthers(string message, IEnumerable<ClusterAction> repairs) =>
        MemberActions.DescribeOthers(repairs) is [_, ..] others ? $"{message}.{others}" : message;

    /// <summary>
    /// Whether the pod still has a problem after the start timeout. Problems before the timeout are ignored, because new pods are reported
    /// as Unschedulable while they wait for a volume and a node.
    /// </summary>
    private static bool HasPersistentProblem(ClusterView view, MemberSlot slot) =>
        slot.Trouble is not null
        && (slot.Pod is not { } pod || pod.IsOutOfMemory || (!pod.Terminating && view.Now - pod.CreatedAt >= MemberSlot.StartTimeout));

    /// <summary>A learner's pod becomes ready only at the first probe after its promotion.</summary>
    public static bool IsJoining(MemberSlot slot) => !slot.IsVoter || slot is { ReportsReady: true, CaughtUp: true };

    private static bool IsCreating(ClusterView view, string type) =>
        Previous(view, type) is null or { Reason: Creating }
        || (!view.Bootstrapped && Previous(view, type)?.Reason is Phases.Hibernated or StartObstacle.Replaced);

    /// <summary>
    /// Computes the QuorumLost condition. It becomes true only after a grace period, because a restart can briefly interrupt quorum without
    /// requiring manual recovery. A shorter <c>spec.recovery.proposeAfterSeconds</c> also shortens the grace period.
    /// </summary>
    private static Finding QuorumLost(ClusterView view, string? quorumProblem)
    {
        if (!view.Bootstrapped)
            return new Finding(null, Creating, "the cluster has not been created yet");
        if (OutageReport.FindObstacle(view) is { } obstacle)
            return obstacle;
        if (view.CorruptMembers.Any())
            return new Finding(false, "Corrupt", "a quorum responds, but a CORRUPT alarm is active");
        if (quorumProblem is null)
            return new Finding(false, "QuorumHealthy", CountHealthy(view));
        if (OutageReport.IsCausedByPods(view))
            return new Finding(false, "PodTrouble", $"the quorum returns once the pods can run, without a recovery; {quorumProblem}");
        return view.Now - QuorumMissingSince(view) >= QuorumGrace || QuorumAssessment.IsDue(view.Desired.Cluster, view.Now)
            ? new Finding(true, "TooFewVoters", $"{quorumProblem}{HibernationReport.ListLostClaims(view)}; {ListSurvivors(view)}")
            : new Finding(false, "Interrupted", $"{quorumProblem}; the outage has lasted less than {QuorumGrace.TotalSeconds} s");
    }

    private static Finding ObjectsOwned(ClusterView view)
    {
        var conflicts = OwnershipRule.FindForeignObjects(view).Select(foreign => OwnershipRule.Describe(view, foreign)).ToList();
        return conflicts.Count == 0
            ? new Finding(true, "Owned", "there are no name conflicts with existing objects")
            : new Finding(false, "NameConflict", string.Join("; ", conflicts));
    }

    private static string ListSurvivors(ClusterView view)
    {
        var survivors =
            from slot in view.Slots
            where slot.Identity?.Status is not null
            let status = slot.Identity!.Status
            // Rank the members by their last log entry (Raft paper, §5.4.1). The current term is unsuitable, because elections increase it
            // even if the log does not grow.
            orderby status.LastLogTerm descending, status.LastLogIndex descending
            select string.Create(
                CultureInfo.InvariantCulture, $"{slot.Name} (last entry: term {status.LastLogTerm}, index {status.LastLogIndex})");
        var list = string.Join(", ", survivors);
        return list.Length == 0 ? "no member is responding" : $"most advanced first: {list}";
    }

    private static string CountHealthy(ClusterView view)
    {
        var members = Math.Max(view.Desired.Replicas, view.Move.IsActive ? view.VoterCount : 0);
        return string.Create(CultureInfo.InvariantCulture, $"{view.HealthyVoters} of {members} members are healthy");
    }

    private static ClusterCondition? Previous(ClusterView view, string type) =>
        view.Status.Conditions?.FirstOrDefault(condition => condition.Type == type);

    private static DateTimeOffset Utc(DateTime time) => new(DateTime.SpecifyKind(time, DateTimeKind.Utc));

    internal static string PascalCase(string words) =>
        string.Concat(words.Split(' ').Select(word => char.ToUpperInvariant(word[0]) + word[1..]));
}
