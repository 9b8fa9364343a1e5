// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Objects;

namespace Raft.Operator.Planning.Rules;

/// <summary>The results of earlier rules on which later rules rely. They can be missing only while a step is deferred.</summary>
internal static class Dependencies
{
    /// <summary>Whether a deleted pod would return with the current template, its ServiceAccount and its certificates.</summary>
    public static bool CanReplacePods(ClusterView view) =>
        TemplateHash.Of(view.Observation.StatefulSet?.Spec?.Template) == view.CurrentHash
        && !view.Deferred.Any(step => step is Step.IssueCertificates or Step.CreateObject { Target: V1ServiceAccount });

    /// <summary>Whether new pods would refuse the data of former clusters.</summary>
    public static bool IsFenced(ClusterView view) =>
        !view.Deferred.Any(step => step is Step.UpdateObject { Target: V1StatefulSet })
        || StatefulSetRule.HasFencing(view, view.Observation.StatefulSet!);

    /// <summary>The membership changes one member at a time.</summary>
    public static bool HasNoLearner(ClusterView view) => !view.Members.Any(member => member.IsLearner);

    /// <summary>A learner copies the leader's data, so a suspect leader must step down first.</summary>
    public static bool CanAddMembers(ClusterView view) => HasNoLearner(view) && !view.Deferred.Any(step => step is Step.MoveLeader);

    /// <summary>Healthy members restart only after all membership changes.</summary>
    public static bool CanRestartMembers(ClusterView view) => CanReplacePods(view) && CanAddMembers(view)
        && !view.Deferred.Any(step => step is Step.RemoveMember or Step.RetainVolume or Step.ScaleStatefulSet);

    public static bool IsRecovering(ClusterView view) =>
        view.Status.Recovery?.State is RecoveryStates.Approved or RecoveryStates.Fencing or RecoveryStates.Reforming;
}
