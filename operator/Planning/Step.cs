// SPDX-License-Identifier: Apache-2.0

using k8s;
using k8s.Models;
using Raft.Operator.Planning.Certificates;
using Raft.Operator.Planning.Objects;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning;

/// <summary>A single operator action. Steps are idempotent, because the operator can crash at any point during a step.</summary>
/// <param name="Reason">Why the step is necessary. Users see it in an event and in the <c>Progressing</c> condition.</param>
internal abstract record Step(string Reason)
{
    /// <summary>Whether the step modifies the cluster. Only modifying steps are published as events.</summary>
    public virtual bool Changes => true;

    /// <summary>
    /// Whether the step can cause data loss or downtime. Such a step is replanned against the live state, because the caches can be stale.
    /// </summary>
    public virtual bool IsDestructive => false;

    /// <summary>Whether the step only keeps records in line. The status goes on showing the activity that it interrupts.</summary>
    public bool IsBookkeeping => this is UpdateObject { Target: V1PodDisruptionBudget }
        or UpdateClaimMetadata or RecordHistory or RetainAuthority or AdoptVolumeClaim or StandbyStep.RecordFreeze
        or StandbyStep.ForgetFreeze or StandbyStep.MarkReplaced or ProtectPod;

    /// <summary>The reason field of the event that is published after the step.</summary>
    public virtual string EventReason => GetType().Name;

    /// <summary>Identifies repetitions of the step.</summary>
    public string Key => this switch
    {
        UpdateObject update => $"{Reason} {KubernetesJson.Serialize((object)update.Target)}",
        DeletePod pod => $"{nameof(DeletePod)} {pod.Uid}",
        ProtectPod pod => $"{nameof(ProtectPod)} {pod.Uid}",
        RecordClusterIdentity => nameof(RecordClusterIdentity),
        _ => $"{GetType().Name} {Reason}",
    };

    /// <summary>Whether this event requires a user's attention.</summary>
    public virtual bool IsWarning => false;

    /// <summary>Creates an object. Fails if the name is already taken, because the existing object may have a different owner.</summary>
    public sealed record CreateObject(string Reason, IKubernetesObject<V1ObjectMeta> Target) : Step(Reason);

    /// <summary>
    /// Updates the object with this UID using server-side apply, which preserves fields owned solely by other field managers.
    /// </summary>
    public sealed record UpdateObject(string Reason, IKubernetesObject<V1ObjectMeta> Target, string Uid) : Step(Reason);

    /// <summary>Makes the cluster the owner of an object, unless the object has changed since it was observed.</summary>
    public sealed record AdoptObject(string Reason, Ownership Target) : Step(Reason);

    /// <summary>Adds PVCs to the owners of a CA's Secret and protects it from pruning, unless it has changed in the meantime.</summary>
    public sealed record RetainAuthority(string Reason, Ownership Secret, IReadOnlyList<V1OwnerReference> Owners) : Step(Reason);

    /// <summary>Deletes the PodDisruptionBudget.</summary>
    public sealed record DeleteDisruptionBudget(string Reason, string Name, string Uid, bool PolicyV1) : Step(Reason);

    /// <summary>Deletes the StatefulSet and orphans its pods, so that it can be recreated with a new claim template.</summary>
    public sealed record RecreateStatefulSet(string Reason, string Name, string Uid) : Step(Reason)
    {
        /// <inheritdoc/>
        public override bool IsDestructive => true;
    }

    /// <summary>Changes the number of pods, after verifying that no current member would lose its pod.</summary>
    public sealed record ScaleStatefulSet(string Reason, string Name, string Uid, int Replicas) : Step(Reason)
    {
        /// <inheritdoc/>
        public override bool IsDestructive => true;
    }

    /// <summary>Stops all pods by scaling the StatefulSet to zero. The members and their volumes remain.</summary>
    public sealed record Hibernate(string Reason, string Name, string Uid) : Step(Reason)
    {
        /// <inheritdoc/>
        public override bool IsDestructive => true;
    }

    /// <summary>Records the new cluster ID and first member ID in the status, unless they are already set.</summary>
    public sealed record RecordClusterIdentity(string Reason, ClusterId ClusterId, MemberId FirstMemberId) : Step(Reason);

    /// <summary>Marks the cluster as bootstrapped in the status, which prevents a second bootstrap.</summary>
    public sealed record RecordBootstrapped(string Reason, ClusterId ClusterId, MemberId FirstMemberId) : Step(Reason)
    {
        /// <summary>Whether the ID was reported by the members but is not yet recorded in the status.</summary>
        public bool IsNewIdentity { get; init; }

        /// <summary>Whether the new cluster copies its data from <c>spec.bootstrap.etcd</c>.</summary>
        public bool StartsMirror { get; init; }

        /// <summary>The IDs that the cluster of a restored namespace had before its recoveries.</summary>
        public IReadOnlyList<string> FormerIds { get; init; } = [];

        /// <summary>
        /// True if the cluster ID has not been recorded yet. The ID must then be confirmed against the live state, because recording it is
        /// irreversible, and a cached pod address may now belong to another cluster.
        /// </summary>
        public override bool IsDestructive => IsNewIdentity;
    }

    /// <summary>Records the member ID in a PVC annotation, then initializes the member.</summary>
    public sealed record InitializeMember(
        string Reason, string Pod, string PodUid, string Claim, string ClaimUid, ClusterId ClusterId, MemberId MemberId,
        bool FormNewCluster)
        : Step(Reason)
    {
        /// <summary>True when bootstrapping, because stale caches could hide the volumes of an existing cluster.</summary>
        public override bool IsDestructive => FormNewCluster;
    }

    /// <summary>Marks the PVC as joining, then adds a learner, unless a member with this peer URL exists.</summary>
    public sealed record AddLearner(string Reason, string Pod, string PeerUrl, string Claim, string ClaimUid) : Step(Reason);

    /// <summary>Promotes a learner to a voter.</summary>
    public sealed record PromoteLearner(string Reason, string Name, MemberId MemberId) : Step(Reason);

    /// <summary>Makes a member fail its readiness probe for a while, so that it leaves the client Service.</summary>
    public sealed record DrainMember(string Reason, PodView Pod) : Step(Reason);

    /// <summary>Removes a member if it exists.</summary>
    public sealed record RemoveMember(string Reason, string Name, MemberId MemberId) : Step(Reason)
    {
        /// <summary>The member's pod if it has left the client Service. Its clients then reconnect before the removal.</summary>
        public PodView? Drained { get; init; }

        /// <inheritdoc/>
        public override bool IsDestructive => true;
    }

    /// <summary>Transfers leadership.</summary>
    public sealed record MoveLeader(string Reason, string FromPod, MemberId To, string ToName) : Step(Reason)
    {
        /// <inheritdoc/>
        public override bool IsDestructive => true;
    }

    /// <summary>Disarms the CORRUPT alarms of members that have been removed, so that the cluster accepts writes again.</summary>
    public sealed record DisarmCorruptAlarm(string Reason) : Step(Reason);

    /// <summary>Disarms the NOSPACE alarms of all members, so that the cluster accepts writes again.</summary>
    public sealed record DisarmNoSpaceAlarm(string Reason) : Step(Reason);

    /// <summary>Deletes the pod with this UID. The StatefulSet replaces it.</summary>
    /// <param name="Uid">The pod UID, used as a precondition for the deletion.</param>
    /// <param name="Force">Whether to force-delete the pod without waiting for its node. Used when the node is lost.</param>
    public sealed record DeletePod(string Reason, string Name, string Uid, bool Force = false) : Step(Reason)
    {
        /// <inheritdoc/>
        public override bool IsDestructive => true;
    }

    /// <summary>Increases the size of a volume.</summary>
    public sealed record ResizeVolume(string Reason, string Name, string Uid, ResourceQuantity Size) : Step(Reason);

    /// <summary>Sets the persistent volume's reclaim policy to Retain, so that the volume outlives its PVC.</summary>
    public sealed record RetainVolume(string Reason, string Claim, string ClaimUid) : Step(Reason);

    /// <summary>Deletes the PVC with this UID, which holds a former member's data.</summary>
    public sealed record DeleteVolumeClaim(string Reason, string Name, string Uid) : Step(Reason)
    {
        /// <inheritdoc/>
        public override bool IsDestructive => true;
    }

    /// <summary>Adds the cluster labels to a PVC, and an owner reference if the PVC should be deleted with the cluster.</summary>
    public sealed record AdoptVolumeClaim(string Reason, string Name, string Uid, bool Owned) : Step(Reason);

    /// <summary>Changes labels and annotations of a PVC.</summary>
    public sealed record UpdateClaimMetadata(string Reason, string Name, string Uid, GivenMetadata Change) : Step(Reason);

    /// <summary>Sets the annotation <see cref="Labels.DoNotDisrupt"/> of a running pod.</summary>
    public sealed record ProtectPod(string Reason, string Name, string Uid) : Step(Reason);

    /// <summary>Creates the pod of <see cref="VolumeTrialBuilder"/>.</summary>
    public sealed record StartVolumeTrial(string Reason, V1Pod Pod) : Step(Reason);

    public sealed record EndVolumeTrial(string Reason, string Uid) : Step(Reason);

    /// <summary>Removes the annotation <see cref="Labels.ApproveMove"/>.</summary>
    public sealed record ClearMoveApproval(string Reason) : Step(Reason);

    /// <summary>Sets the annotation <see cref="Labels.History"/> of the RaftCluster.</summary>
    public sealed record RecordHistory(string Reason, string Value) : Step(Reason);

    /// <summary>Creates or updates a certificate Secret.</summary>
    public sealed record IssueCertificates(string Reason, CertificateTask Task) : Step(Reason);

    /// <summary>Waits for a condition outside the operator's control.</summary>
    public sealed record Wait(string Reason, TimeSpan RequeueAfter) : Step(Reason)
    {
        /// <inheritdoc/>
        public override bool Changes => false;
    }

    /// <summary>Takes no action, because the cluster matches its spec.</summary>
    public sealed record Nothing(string Reason = "the cluster matches its spec") : Step(Reason)
    {
        /// <inheritdoc/>
        public override bool Changes => false;
    }
}
