// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Reporting;

namespace Raft.Operator.Planning.Access;

/// <summary>The resources that declare who can access one cluster. It decides which parts of them can be applied now.</summary>
/// <param name="Cluster">Null if the cluster does not exist.</param>
internal sealed record AccessScope(RaftCluster? Cluster, List<RaftUser> Users, List<RaftRole> Roles)
{
    public const string RejectsWrites = "users are not applied to a standby or a frozen cluster";

    /// <summary>Whether there is anything to apply or to report. A new cluster gets its first status before that.</summary>
    public bool HasWork => Cluster is not { Status: null or { Phase: null } }
        && (HasUsers || Cluster is { Spec.NetworkPolicy.Enabled: true } or { Status.Access: not null });

    /// <summary>Whether the operator manages the cluster's users, or has done so. It must then also remove the deleted ones.</summary>
    /// <remarks>A promoted cluster may have copied the user of its source's operator.</remarks>
    public bool HasUsers =>
        Users.Count + Roles.Count > 0 || Cluster is { Spec.Auth.Enabled: not null } or { Status.Access.AuthEnabled: not null }
            or { Spec.Tls.Enabled: true, Status.Standby: { Phase: StandbyPhases.Promoted, SourceIsEtcd: false } };

    /// <summary>Whether the users get their Secrets now, although they are applied only at the promotion.</summary>
    public bool PreparesUsers => Users.Count > 0
        && Cluster is { Spec.Tls.Enabled: true, Status: { Bootstrapped: true, Leader: not null } status } && status.Standby.IsStandby();

    /// <summary>Why nothing is applied, or null.</summary>
    public Finding? Suspension => Cluster switch
    {
        null => new(false, "ClusterNotFound", "the RaftCluster in spec.clusterRef does not exist"),
        { Unreadable: { } problem } => new(null, "NotApplied", $"RaftCluster {Cluster.Name()} is invalid: {problem}"),
        _ when HibernationReport.IsParking(Cluster) => HibernationReport.Suspension,
        { Spec.Paused: false, Metadata.DeletionTimestamp: null } => null,
        _ => new(null, "Paused", "the RaftCluster is paused or being deleted"),
    };

    /// <summary>Why the users must wait for a change of the cluster, or null.</summary>
    public string? Obstacle => Cluster switch
    {
        { Spec.Tls.Enabled: false } =>
            "users need spec.tls.enabled, because the operator authenticates with its certificate; clients without TLS can use a cluster "
            + "with spec.tls.clientMode: Plaintext",
        { Status.Mirroring: true } => "users are applied after the cutover from etcd",
        { Status.Standby: var standby } when standby.RejectsWrites() => RejectsWrites,
        { Status: { Bootstrapped: true, Leader: not null } } => null,
        _ => $"users are applied once RaftCluster {Cluster?.Name()} has a leader",
    };
}
