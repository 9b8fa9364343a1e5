// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.Etcd;

namespace Raft.Server.Tests.Metrics;

public sealed class RemovedMemberTests
{
    [Fact]
    public async Task No_series_names_a_removed_member()
    {
        await using var cluster = await LocalCluster.StartAsync(1);
        using var http = new HttpClient();
        var members = new Cluster.ClusterClient(cluster.GetChannel(cluster.Members[0]));
        var added = await members.MemberAddAsync(new() { PeerURLs = { cluster.AddMember("absent").PeerUrl }, IsLearner = true });
        await Until.TrueAsync("the learner has series", IsNamedAsync);

        await members.MemberRemoveAsync(new() { ID = added.Member.ID });

        await Until.TrueAsync("its series are gone", async () => !await IsNamedAsync());

        async Task<bool> IsNamedAsync() =>
            (await http.GetStringAsync(new Uri(cluster.Members[0].MetricsUrl + "/metrics"))).Contains($"{added.Member.ID:x}");
    }
}
