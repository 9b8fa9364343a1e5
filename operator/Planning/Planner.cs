// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;
using System.Diagnostics;
using Raft.Operator.Api;
using Raft.Operator.Planning.InPlace;
using Raft.Operator.Planning.Lineage;
using Raft.Operator.Planning.Observation;
using Raft.Operator.Planning.Recovery;
using Raft.Operator.Planning.Reporting;
using Raft.Operator.Planning.Rules;

namespace Raft.Operator.Planning;

/// <summary>Decides the next safe step for a cluster. It is a pure function of the desired state, the observation and the time.</summary>
/// <example>
/// <c>tests/Unit/Operator/Planning/ExampleTests.cs</c> compiles and runs this example.
/// <code>
/// var cluster = new RaftCluster
/// {
///     Metadata = new V1ObjectMeta { Name = "sample", NamespaceProperty = "default", Uid = "1" },
///     Spec = new RaftClusterSpec { Replicas = 3, Version = "1.0.0", Tls = new TlsSpec { Enabled = false } },
/// };
/// var nothingExists = new ClusterObservation();
///
/// var plan = Planner.Plan(new DesiredState(cluster), nothingExists, now);
///
/// // plan.Step.Reason is "creating ServiceAccount sample", and plan.Status.Phase is "Creating".
/// </code>
/// </example>
internal static class Planner
{
    /// <summary>
    /// The rules in order of priority. The first rule that returns a step wins. The order encodes the safety policy: repairs precede
    /// voluntary changes, a membership change is completed before the next one begins, and the rules after <c>quorum</c> can rely on a
    /// quorum. A step that is stuck is deferred (see <see cref="StepHistory"/>), and the rules that do not depend on it continue.
    /// </summary>
    public static readonly ImmutableArray<Stage> Stages =
    [
        new("preconditions", Barrier: static _ => true,
        [
            new("deleting", PreconditionRule.Deleting, Phases.Deleting),
            new("paused", PreconditionRule.Paused, Phases.Paused),
            new("invalid spec", PreconditionRule.InvalidSpec, Phases.Invalid),
            new("ownership", OwnershipRule.Decide),
            new("hibernation", HibernationRule.Park),
            new("replaced", StartObstacleRule.BeforeObjects),
        ]),
        new("objects", Barrier: Dependencies.LacksStatefulSet,
        [
            new("certificates", CertificateRule.Decide) { ReadsSecrets = true },
            new("objects", ObjectRule.Decide),
            new("certificates", AuthorityRetentionRule.Decide, Needs: static view => view.IsParked) { ReadsSecrets = true },
            new("volume metadata", RoleRecordRule.CopyApproval),
            new("hibernation", HibernationRule.Rest),
            new("existing data", StartObstacleRule.BeforePods),
            new("volume expansion", VolumeExpansionRule.ExpandClaim),
            new("claim template", ClaimRule.ReplaceTemplate, Needs: Dependencies.CanReplaceClaimTemplate),
            new("stateful set", StatefulSetRule.Decide),
        ]),
        new("fencing", Barrier: Dependencies.BlocksRecovery,
        [
            new("unfenced pod", FencingRule.ReplaceUnfencedPod, Phases.Healing),
        ]),
        new("pods and first member", Barrier: static view => Dependencies.Blocks(view, Work.Bootstrap),
        [
            new("pod without PVC", StuckPodRule.DeletePodWithoutClaim),
            new("volume move", VolumeMoveRule.DiscardEmptyVolume),
            new("leftover pod", StuckPodRule.DeletePodOfEarlierCluster),
            new("certificates", SecretSwitchRule.ReplaceExpiredPod, Phases.Updating, Dependencies.CanReplacePods),
            new("quorum recovery", QuorumRecoveryRule.Advance, Phases.Healing),
            new("stuck pod", StuckPodRule.ReplaceOutdatedPod, Phases.Updating, Dependencies.CanReplacePods),
            new("volume metadata", SourceRecordRule.Decide) { ReadsSecrets = true },
            new("volume metadata", RoleRecordRule.Decide),
            new("existing data", StartObstacleRule.BeforeFormation),
            new("promotion", StandbyRule.Promote),
            new("standby", StandbyRule.RunAgent),
            new("restore", RestoreRule.Decide),
        ]),
        new("formation", Barrier: static view => !view.Bootstrapped || Dependencies.IsRecovering(view) || view.IsRestoringInPlace,
        [
            new("bootstrap", BootstrapRule.Decide),
            new("authorization", AuthorizationRule.Decide),
            new("quorum recovery", QuorumRecoveryRule.Decide, Phases.Healing),
            new("restore in place", InPlaceRule.Decide),
        ]),
        new("members", Barrier: static view => Dependencies.Blocks(view, Work.Upkeep),
        [
            new("certificates", AuthorityRetentionRule.Decide) { ReadsSecrets = true },
            new("local volume", LocalVolumeRule.Decide),
            new("volume retention", VolumeRetentionRule.UpdateOwner),
            new("volume metadata", ClaimRule.UpdateMetadata),
            new("quorum", QuorumRule.Decide),
            new("volume metadata", ClaimRule.AcceptExisting),
            new("volume retention", VolumeRetentionRule.AdoptOwnData),
            new("volume move", VolumeMoveRule.ManageTrial),
            new("corrupt alarm", DamagedMemberRule.DisarmAlarm, Phases.Healing),
            new("no space", NoSpaceRule.Decide),
            new("migration", MirrorRule.Decide),
            new("leadership transfer", DamagedMemberRule.TransferLeadership, Phases.Healing),
            new("learner", LearnerRule.Decide, Phases.Scaling),
            new("lost pod", LostPodRule.Decide, Phases.Healing, Dependencies.HasNoLearner),
            new("damaged member", DamagedMemberRule.Decide, Phases.Healing, Dependencies.HasNoLearner),
            new("uninitialized voter", LostVolumeRule.RemoveUninitializedVoter, Phases.Healing, Dependencies.HasNoLearner),
            new("stale volume", LostVolumeRule.DeleteStaleVolume, Phases.Healing),
            new("scale in", ScaleInRule.Decide, Phases.Scaling, Dependencies.CanScaleIn),
            new("scale out", ScaleOutRule.Decide, Phases.Scaling, Dependencies.CanAddMembers),
            new("damaged member", DamagedMemberRule.Wait, Phases.Healing, Dependencies.HasNoLearner),
            new("upgrade", UpgradeRule.Decide, Phases.Updating, Dependencies.HasNoLearner),
            new("volume move", VolumeMoveRule.Decide, Phases.Moving, Dependencies.CanRestartMembers),
        ]),
        new("upkeep", Barrier: Dependencies.HasUnfinishedSteps,
        [
            new("rolling update", RollingUpdateRule.Decide, Phases.Updating, Dependencies.CanRestartMembers),
            new("unused volume", VolumeRetentionRule.DeleteUnusedClaim),
            new("fenced volume", QuorumRecoveryRule.ReleaseVolume),
            new("volume retention", VolumeRetentionRule.AdoptClaim),
            new("history", HistoryRule.Record),
            new("waiting for member", HealthRule.Decide),
            new("cluster version", UpgradeRule.RaiseClusterVersion),
            new("migration", MirrorRule.Wait),
            new("rollout limit", RollingUpdateRule.WaitForOtherClusters),
            new("rebalancing", PlacementRule.Rebalance, Phases.Updating, Dependencies.CanRestartMembers) { MovesMembers = true },
            new("scale out", ScaleOutRule.Wait, Phases.Scaling),
            new("volume move", VolumeMoveRule.Wait, Phases.Moving),
            new("certificates", SecretSwitchRule.Wait),
            new("restore in place", InPlaceRule.Wait),
        ]),
    ];

    /// <summary>The rules of all stages, each stage followed by its barrier.</summary>
    public static readonly ImmutableArray<Rule> Rules =
        [.. Stages.SelectMany(stage => stage.Rules.Add(stage.Retry)), new("settled", static _ => new Step.Nothing())];

    public static Plan Plan(DesiredState desired, ClusterObservation observation, DateTimeOffset now, StepHistory? history = null) =>
        Plan(desired, observation, now, Rules, history);

    /// <summary>Plans with other rules. Tests use this to confirm that they detect a broken rule.</summary>
    public static Plan Plan(
        DesiredState desired, ClusterObservation observation, DateTimeOffset now, ImmutableArray<Rule> rules, StepHistory? history = null)
    {
        var view = new ClusterView(desired, observation, now, history);
        foreach (var rule in rules)
        {
            var proposed = rule.Needs?.Invoke(view) == false ? null : rule.Decide(view);
            if (view.Deferred.FirstDue(RemovalGuard.Check(view, RestartGuard.Check(view, proposed))) is { } step)
            {
                return new Plan(rule.Name, step, StatusReport.Create(view, rule, step))
                {
                    History = view.Deferred.Remaining(step),
                    AwaitsFreeNode = view.Progress.AwaitsFreeNode,
                    UntilRestart = RestartRequest.TimeUntil(desired.Cluster, now),
                };
            }
        }

        throw new UnreachableException("the last rule always returns a step");
    }
}
