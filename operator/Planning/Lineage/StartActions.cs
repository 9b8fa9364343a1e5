// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Lineage;

/// <summary>The ways past a <see cref="StartObstacle"/>. A text that deletes a PVC first names the loss.</summary>
internal static class StartActions
{
    public static ClusterAction Approve(ClusterNames names, Succession succession) => new()
    {
        Kind = ActionKinds.ApproveStart,
        CanLoseWrites = true,
        Description = "Only if the successor does not serve your applications, or if this is a new cluster that reuses the name",
        Command = UserCommands.Approve(names, Labels.ApproveStart, SourceRecord.Format(succession.At)),
    };

    public static ClusterAction FailBack(ClusterNames names) => new()
    {
        Kind = ActionKinds.FailBack,
        CanLoseWrites = true,
        Description = "The PVCs of this cluster have the only copy of any write that the other cluster lacks. To fail back once the other "
            + "cluster serves, remove this manifest from Git, delete this RaftCluster and its PVCs "
            + $"(`{UserCommands.DeleteVolumes(names)}`), create it again with spec.bootstrap.follow for that cluster, and promote it.",
    };

    /// <summary>An approval does not count here, because it may have been meant for the new data from <c>spec.bootstrap</c>.</summary>
    public static ClusterAction StartFromVolumes(ClusterView view)
    {
        var mayHaveSuccessor = view.Desired.Cluster.Spec.Bootstrap?.Follow is not null || Succession.IsRecorded(view);
        return new()
        {
            Kind = ActionKinds.StartFromVolumes,
            CanLoseWrites = mayHaveSuccessor,
            Description = mayHaveSuccessor
                ? "Only if no other cluster serves in its place, remove spec.bootstrap to start from it"
                : "To start from it, remove spec.bootstrap",
            Command = UserCommands.RemoveBootstrap(view.Desired.Names),
        };
    }

    public static ClusterAction Restore(ClusterNames names, string store) => new()
    {
        Kind = ActionKinds.RestoreBackup,
        Description = "To restore their latest state",
        Command = UserCommands.RestoreFrom(names, store),
    };

    /// <summary>The approval names the resource's UID, so a copy of the manifest cannot approve a later start.</summary>
    public static ClusterAction StartEmpty(ClusterView view, string consequence) => new()
    {
        Kind = ActionKinds.StartEmpty,
        CanLoseWrites = true,
        Description = consequence,
        Command = UserCommands.Approve(view.Desired.Names, Labels.ApproveEmptyStart, view.Desired.Uid),
    };

    public static ClusterAction Discard(ClusterNames names, string consequence) => new()
    {
        Kind = ActionKinds.DiscardVolumes,
        CanLoseWrites = true,
        Description = consequence,
        Command = UserCommands.DeleteVolumesAndPods(names),
    };

    public static string DescribeDrill(string promoted) =>
        $"If {promoted} was a drill, and you do not need the only copy of its own writes, delete {promoted} and its PVCs.";
}
