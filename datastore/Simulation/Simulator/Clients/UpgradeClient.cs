// SPDX-License-Identifier: Apache-2.0

using Raft.Simulation.Members;
using Raft.World;

namespace Raft.Simulation.Clients;

/// <summary>Keeps asking the leaders to raise the cluster version, and sends commands that only the new version understands.</summary>
internal sealed class UpgradeClient(ClusterUnderTest cluster, SeededRandom random)
{
    /// <summary>Whether the version has risen, or a member prevents that.</summary>
    public bool IsDone => cluster.Membership.LatestConfiguration.Members.Select(cluster.Find).Any(member =>
        member is { Software: { Holds: true } or { Supported: < MemberSoftware.NewVersion } }
            or { Node.ClusterVersion: MemberSoftware.NewVersion });

    public void Begin() => cluster.Scheduler.Schedule(random.Between(200, 2_000), () =>
    {
        foreach (var leader in cluster.Leaders)
            cluster.Scheduler.OnCompleted(leader.Node!.RaiseClusterVersionAsync(CancellationToken.None), static _ => { });
        if (!cluster.IsHealing && cluster.Members.ElementAt(random.Below(cluster.Members.Count)).Node is { } node)
            cluster.Scheduler.OnCompleted(node.ProposeAsync(MemberSoftware.NewCommand), static _ => { });
        Begin();
    });
}
