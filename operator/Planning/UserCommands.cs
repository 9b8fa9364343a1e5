// SPDX-License-Identifier: Apache-2.0

using Raft.AgentApi;
using Raft.Operator.Api;

namespace Raft.Operator.Planning;

/// <summary>The commands that the status offers to a person.</summary>
internal static class UserCommands
{
    /// <summary>For changes that must last. Flux removes the fields of every manager whose name begins with "kubectl".</summary>
    private const string Lasting = "--field-manager=raft-approval";

    public static string DescribePod(ClusterNames names, string member) => $"kubectl describe pod -n {names.Namespace} {member}";

    public static string Replace(ClusterNames names, string member) => $"kubectl raft replace -n {names.Namespace} {member}";

    public static string CompareHashes(ClusterNames names, string member) =>
        $"kubectl raft ctl -n {names.Namespace} {names.Cluster} --member {member} -- endpoint hashkv --command-timeout=1h";

    /// <summary>Sets an annotation that the operator removes within seconds.</summary>
    public static string Request(ClusterNames names, string annotation, string value) =>
        $"kubectl annotate -n {names.Namespace} raftcluster {names.Cluster} {annotation}={value}";

    public static string Approve(ClusterNames names, string annotation, string value) =>
        $"kubectl annotate -n {names.Namespace} raftcluster {names.Cluster} --overwrite {Lasting} {annotation}={value}";

    public static string Withdraw(ClusterNames names, string annotation) =>
        $"kubectl annotate -n {names.Namespace} raftcluster {names.Cluster} {annotation}-";

    public static string RestoreInPlace(ClusterNames names, RecoveryBackup state) =>
        $"kubectl raft restore -n {names.Namespace} {names.Cluster} --in-place --store {state.Store} "
        + $"--cluster-id {BackupLocation.TryParse(state.Path)?.Cluster.ClusterId} --log-index {state.TargetIndex}";

    public static string Park(ClusterNames names) => Patch(names, "\"hibernated\":true");

    public static string RemoveBootstrap(ClusterNames names) => Patch(names, "\"bootstrap\":null");

    public static string RestoreFrom(ClusterNames names, string store) =>
        Patch(names, $$$"""
            "bootstrap":{"backup":{"storeRef":{"name":"{{{store}}}"},"optional":true}}
            """);

    public static string Compact(ClusterNames names)
    {
        var etcdctl = $"kubectl raft ctl -n {names.Namespace} {names.Cluster} --";
        var revision = $$"""{{etcdctl}} endpoint status -w fields | awk '/"Revision"/ { print $3; exit }'""";
        return $"{etcdctl} compact --physical --command-timeout=10m \"$({revision})\"";
    }

    public static string DeleteVolumes(ClusterNames names) => Delete(names, "pvc");

    public static string DeleteVolumesAndPods(ClusterNames names) => Delete(names, "pvc,pod");

    private static string Patch(ClusterNames names, string field) =>
        $"kubectl patch -n {names.Namespace} raftcluster {names.Cluster} {Lasting} --type=merge -p '{{\"spec\":{{{field}}}}}'";

    private static string Delete(ClusterNames names, string kinds) =>
        $"kubectl delete {kinds} -n {names.Namespace} -l {Labels.Cluster}={names.Cluster}";
}
