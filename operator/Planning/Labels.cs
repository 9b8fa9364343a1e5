// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;

namespace Raft.Operator.Planning;

/// <summary>The labels and annotations on a cluster's objects.</summary>
internal static class Labels
{
    /// <summary>Label: name of the RaftCluster. The operator watches all objects with this label.</summary>
    public const string Cluster = "raft.io/cluster";

    /// <summary>Label: UID of the RaftCluster. It distinguishes a cluster from an earlier one with the same name.</summary>
    public const string ClusterUid = "raft.io/cluster-uid";

    /// <summary>
    /// Annotation that allows the named RaftCluster to adopt an object that the operator did not create. The annotation is removed on
    /// adoption, so that it does not apply to a later cluster with the same name.
    /// </summary>
    public const string AdoptBy = "raft.io/adopt-by";

    /// <summary>
    /// Annotation: sorted names of the annotations that come from the spec. Without this list, an annotation that was removed from the spec
    /// could not be distinguished from an annotation added by another controller.
    /// </summary>
    public const string GivenAnnotations = "raft.io/given-annotations";

    /// <summary>PVC and Secret annotation: like <see cref="GivenAnnotations"/>, but for labels.</summary>
    public const string GivenLabels = "raft.io/given-labels";

    /// <summary>Secret annotation: the additional keys from the RaftUser, separated by commas.</summary>
    public const string GivenKeys = "raft.io/given-keys";

    /// <summary>RaftCluster annotation: the parts of the status that a restored namespace needs; see <c>HistoryRule</c>.</summary>
    public const string History = "raft.io/history";

    /// <summary>Annotation of a RaftUser and its Secret: the value of <c>status.identity</c>, for a restored namespace.</summary>
    public const string Identity = "raft.io/identity";

    /// <summary>Pod annotation: hash of the template from which the pod was created.</summary>
    public const string TemplateHash = "raft.io/template-hash";

    /// <summary>
    /// Pod template annotation: time of the last restart request. <c>kubectl rollout restart</c> sets it on the StatefulSet's template, and
    /// the pods inherit it.
    /// </summary>
    public const string RestartedAt = "kubectl.kubernetes.io/restartedAt";

    /// <summary>
    /// Pod annotation: comma-separated IDs of the clusters that a recovery has replaced. The server does not run with their data.
    /// </summary>
    public const string FencedClusterIds = "raft.io/fenced-cluster-ids";

    /// <summary>PVC annotation: hexadecimal ID of the member whose data the volume contains.</summary>
    public const string MemberId = "raft.io/member-id";

    /// <summary>PVC annotation: hexadecimal ID of the Raft cluster whose data the volume contains.</summary>
    public const string ClusterId = "raft.io/cluster-id";

    /// <summary>PVC annotation: the storage class in the spec when the PVC was created; see <c>ClaimSettings</c>.</summary>
    public const string StorageClass = "raft.io/storage-class";

    /// <summary>PVC annotation: the size that the operator has last requested; see <c>ClaimSettings</c>.</summary>
    public const string StorageBytes = "raft.io/storage-bytes";

    /// <summary>PVC annotation: a <see cref="Observation.StandbyRecord"/>.</summary>
    public const string Standby = "raft.io/standby";

    /// <summary>PVC annotation: a <see cref="Observation.SourceRecord"/>.</summary>
    public const string Source = "raft.io/source";

    /// <summary>PVC annotation: a <see cref="Observation.ReplacementRecord"/>.</summary>
    public const string ReplacedBy = "raft.io/replaced-by";

    /// <summary>
    /// RaftCluster annotation: set by a user to a time. Promotions and freezes up to then no longer block this cluster. The operator copies
    /// it to the PVCs.
    /// </summary>
    public const string ApproveStart = "raft.io/approve-start";

    /// <summary>RaftCluster annotation: set to its UID by a user who does not want the earlier backups with its name.</summary>
    public const string ApproveEmptyStart = "raft.io/approve-empty-start";

    /// <summary>RaftCluster annotation: set to <c>true</c> by a user whose nodes stay while they have no pods.</summary>
    public const string NodesStay = "raft.io/nodes-stay";

    /// <summary>Pod annotation: keeps Karpenter from choosing the pod's node for removal.</summary>
    public const string DoNotDisrupt = "karpenter.sh/do-not-disrupt";

    /// <summary>PVC annotation: indicates that the persistent volume will be retained when the PVC is deleted.</summary>
    public const string Retained = "raft.io/retained";

    /// <summary>Pod annotation: set by a user to request replacement of the member and its volume.</summary>
    public const string Replace = "raft.io/replace";

    /// <summary>RaftCluster annotation: set to <c>status.quorumMissingSince</c> by a user to get a proposal without the delay.</summary>
    public const string ProposeRecovery = "raft.io/propose-recovery";

    /// <summary>RaftCluster annotation: set by a user to approve <c>status.recovery.proposal</c>. The operator removes it.</summary>
    public const string ApproveRecovery = "raft.io/approve-recovery";

    /// <summary>RaftCluster annotation: an <see cref="InPlaceRequest"/> from a user. The operator removes it afterwards.</summary>
    public const string RestoreInPlace = "raft.io/restore-in-place";

    /// <summary>RaftCluster annotation: set by a user to approve <c>status.restoreInPlace.proposal</c>.</summary>
    public const string ApproveRestore = "raft.io/approve-restore";

    /// <summary>RaftCluster annotation: set by a user to approve a move in place. The operator removes it afterwards.</summary>
    public const string ApproveMove = "raft.io/approve-move";

    /// <summary>Pod annotation: the temporary member that the pod's spread rules ignore.</summary>
    public const string TemporaryMember = "raft.io/temporary-member";

    /// <summary>PVC annotation: the UID of a canary pod and its <see cref="CanaryVerdict"/>, separated by a space.</summary>
    public const string Verification = "raft.io/verification";

    /// <summary>RaftCluster annotation: a <see cref="PromotionRequest"/> from a user. The operator removes it.</summary>
    public const string Promote = "raft.io/promote";

    /// <summary>RaftCluster annotation: set to <c>true</c> by a user to complete a migration from etcd.</summary>
    public const string Cutover = "raft.io/cutover";

    /// <summary>
    /// PVC annotation: indicates that a learner was added for this PVC. The operator initializes a learner only on a PVC with this
    /// annotation. An unannotated PVC was created after the learner was added, so the learner may have acknowledged entries that were lost
    /// with its previous volume.
    /// </summary>
    public const string Joining = "raft.io/joining";

    private const string ManagedBy = "app.kubernetes.io/managed-by";
    private const string Manager = "raft-operator";

    /// <summary>
    /// Annotations of objects that outlive their cluster. Without an owner, Argo CD can take them for its own by their instance label, and
    /// prune them.
    /// </summary>
    public static readonly IReadOnlyDictionary<string, string> Unpruned = new Dictionary<string, string>
    {
        ["argocd.argoproj.io/sync-options"] = "Prune=false,Delete=false",
        ["argocd.argoproj.io/compare-options"] = "IgnoreExtraneous",
    };

    /// <summary>Returns the name of the RaftCluster for which the operator has created an object, or null if it has not.</summary>
    public static string? FindCreator(IMetadata<V1ObjectMeta> target) =>
        target.GetLabel(ManagedBy) == Manager && target.GetLabel(ClusterUid) is not null ? target.GetLabel(Cluster) : null;

    /// <summary>Returns the labels that select the pods.</summary>
    public static Dictionary<string, string> Selector(ClusterNames names) => new()
    {
        ["app.kubernetes.io/name"] = "raft",
        ["app.kubernetes.io/instance"] = names.Cluster,
        ["app.kubernetes.io/component"] = "datastore",
    };

    /// <summary>Returns the selector as a Kubernetes label selector string.</summary>
    public static string SelectorText(ClusterNames names) =>
        string.Join(',', Selector(names).OrderBy(pair => pair.Key, StringComparer.Ordinal).Select(pair => $"{pair.Key}={pair.Value}"));

    /// <summary>Returns the labels that are set on all of a cluster's objects.</summary>
    public static Dictionary<string, string> All(RaftCluster cluster)
    {
        var names = ClusterNames.Of(cluster);
        return new(Selector(names))
        {
            [ManagedBy] = Manager,
            [Cluster] = names.Cluster,
            [ClusterUid] = cluster.Metadata.Uid,
        };
    }
}
