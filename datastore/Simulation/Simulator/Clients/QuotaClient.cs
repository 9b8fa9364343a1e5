// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Protocol.V1;
using Raft.Simulation.Members;
using Raft.World;

namespace Raft.Simulation.Clients;

/// <summary>Keeps changing nested quotas. They count all keys, but limit only those of the <see cref="BatchWriter"/>.</summary>
internal sealed class QuotaClient(ClusterUnderTest cluster, SeededRandom random)
{
    public void Begin() => cluster.Scheduler.Schedule(random.Between(200, 3_000), () =>
    {
        if (cluster.IsHealing)
            return;

        var quota = new Quota { Prefix = ByteString.CopyFromUtf8("w1"[..random.Below(3)]) };
        if (random.Below(5) > 0)
            (quota.Keys, quota.Bytes) = quota.Prefix.IsEmpty ? (int.MaxValue, int.MaxValue) : (random.Below(6), random.Below(1_500));
        if (cluster.Members.ElementAt(random.Below(cluster.Members.Count)).Node is { } node)
            cluster.Scheduler.OnCompleted(node.ProposeAsync(new Command { SetQuota = quota }), static _ => { });
        Begin();
    });
}
