// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Planning.Agents;
using Raft.Operator.Planning.Certificates;
using Raft.Operator.Planning.Rules;

namespace Raft.Operator.Planning.Recovery;

/// <summary>Waits for a user if old volumes prevent a restore, or if the operator is not authorized.</summary>
internal static class BootstrapCheckRule
{
    /// <summary>
    /// Waits if the cluster would start from retained volumes instead of <c>spec.bootstrap</c>. This check runs before the StatefulSet is
    /// created, so the old data is never served, and no pod blocks the deletion of the PVCs.
    /// </summary>
    /// <remarks>Pods can exist if they have contradicted the record on their volumes.</remarks>
    public static Step? ExistingData(ClusterView view) => FindExistingData(view) is not { } problem ? null
        : view.Observation.StatefulSet is { Spec.Replicas: > 0 } set && StandbyRecordRule.Judge(view) == RetainedStandby.Refused
            ? new Step.Hibernate("stopping all pods, because their cluster accepts writes", set.Metadata.Name, set.Metadata.Uid)
            : WaitFor(problem);

    public static Step? Authorization(ClusterView view) => WaitFor(FindMissingRole(view));

    public static AgentProblem? FindExistingData(ClusterView view)
    {
        if (view.ClusterId is not null || view.Desired.Cluster.Spec.Bootstrap is null or { Backup.Optional: true }
            || HistoryRule.HasBootstrapped(view)
            || StandbyRecordRule.Judge(view) is not (null or RetainedStandby.Refused))
            return null;
        var names = view.Desired.Names;
        var used = view.Slots.FirstOrDefault(
            slot => slot.Volume?.MemberId is null ? slot.Identity is not null : slot.Volume.ClusterUid != view.Desired.Uid);
        if (used is null)
            return null;
        var serve = $"kubectl patch -n {names.Namespace} raftcluster {names.Cluster} --type=merge -p '{{\"spec\":{{\"bootstrap\":null}}}}'";
        var cause = StandbyRecordRule.IsReplaced(view)
            ? "Its standby has been promoted, but it would accept writes too."
            : "It is not known to be frozen, or a standby of this source, so it may accept writes.";
        var keep = view.Desired.Cluster.Spec.Bootstrap.Follow is null
            ? $"To keep its data, remove spec.bootstrap or use another name for the RaftCluster. To start from it, run: {serve}."
            : $"{cause} To keep its data, use another name for the RaftCluster. Only if no other cluster serves in its place, remove "
                + $"spec.bootstrap to start from it: {serve}.";
        return new(
            "ExistingData",
            $"PVC {names.Claim(used.Ordinal)} was used by an earlier cluster. {keep} To discard its data, run: "
            + $"kubectl delete pvc,pod -n {names.Namespace} -l {Labels.Cluster}={names.Cluster}");
    }

    public static AgentProblem? FindMissingRole(ClusterView view)
    {
        if (!view.Observation.Bootstrap.IsAccessDenied)
            return null;
        var certificates = CertificateNames.Of(view.Desired.Cluster);
        var user = $"{certificates.Client}.{view.Desired.Names.Namespace}";
        var remedy = !view.Desired.Cluster.Spec.Tls.Enabled
            ? "without TLS, it cannot authenticate. Use a RaftCluster with TLS, or run: etcdctl --user root auth disable"
            : certificates.IssuedByOperator
                ? $"run: etcdctl --user root user add --no-password {user}; etcdctl --user root user grant-role {user} root"
                : $"grant it to a user with the common name of the certificate in Secret {certificates.Client}";
        return new("OperatorNotAuthorized", $"authentication is enabled, and the operator needs the root role; {remedy}");
    }

    private static Step.Wait? WaitFor(AgentProblem? problem) => problem is null ? null : new(problem.Message, RequeueIntervals.Medium);
}
