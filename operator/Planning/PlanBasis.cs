// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;

namespace Raft.Operator.Planning;

/// <summary>
/// The parts of a RaftCluster that authorize a restore, a migration, a promotion or a recovery. The resource version cannot serve this
/// purpose, because every status update changes it.
/// </summary>
internal sealed record PlanBasis(
    long? Generation, string? Approval, string? ClusterId, bool? Bootstrapped, bool? Mirroring, RecoveryStatus? Recovery,
    string? Promotion, InPlaceStatus? InPlace, string? InPlaceRequest, string? InPlaceApproval)
{
    public static PlanBasis Of(RaftCluster cluster) => new(
        cluster.Metadata.Generation, cluster.GetAnnotation(Labels.ApproveRecovery), cluster.Status?.ClusterId, cluster.Status?.Bootstrapped,
        cluster.Status?.Mirroring, cluster.Status?.Recovery, cluster.GetAnnotation(Labels.Promote), cluster.Status?.RestoreInPlace,
        cluster.GetAnnotation(Labels.RestoreInPlace), cluster.GetAnnotation(Labels.ApproveRestore));
}
