// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Recovery;

/// <summary>Evidence that another cluster serves in place of this one.</summary>
/// <param name="Successor">The promoted RaftCluster, or null if only a freeze is known.</param>
/// <param name="WasForced">Whether this cluster may have writes that the successor lacks.</param>
internal sealed record Succession(string? Successor, DateTimeOffset At, bool WasForced = false)
{
    public string DescribeBlock(ClusterView view)
    {
        var cause = Successor is { } name
            ? $"RaftCluster {name} has been promoted in place of this cluster."
            : $"A cluster with this name was frozen for the promotion of its standby, as Secret {view.Desired.Names.FreezeRecord} records.";
        var loss = WasForced
            ? $" After a drill, delete {Successor} and its PVCs instead. The promotion was forced, so the PVCs of this cluster may have "
                + "the only copy of its last writes: salvage them before you delete them."
            : "";
        return $"{cause} No pod starts, because both could accept writes. Remove this manifest, also from Git.{loss} To fail back, delete "
            + "the PVCs of this cluster, and create it with spec.bootstrap.follow for its successor. Only if the successor does not serve "
            + $"your applications, run: {DescribeApproval(view)}";
    }

    public string DescribeApproval(ClusterView view) =>
        $"kubectl annotate -n {view.Desired.Names.Namespace} raftcluster {view.Desired.Names.Cluster} --overwrite "
        + $"{Labels.ApproveStart}={SourceRecord.Format(At)}";
}
