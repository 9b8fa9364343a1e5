// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Protocol.V1;
using static Raft.Agent.Tests.Following.StandbyPair;

namespace Raft.Agent.Tests.Following;

public sealed class QuotaTests
{
    [Fact]
    [Trait("Duration", "slow")]
    public async Task A_standby_follows_the_quotas_of_its_source_and_is_promoted_with_the_last_ones()
    {
        await using var pair = new StandbyPair(isEtcd: false);
        await pair.StartSourceAsync();
        await SetAsync(pair.SourceCalls, "/raised/", keys: 1);
        await SetAsync(pair.SourceCalls, "/removed/", keys: 1);
        await pair.FollowAsync();

        await SetAsync(pair.SourceCalls, "/raised/", keys: 100);
        await SetAsync(pair.SourceCalls, "/removed/", keys: null);
        await Until.TrueAsync("the quotas are copied", async () => await ListAsync(pair.StandbyCalls) == "/raised/=100");

        // A quota below the present use does not keep the standby from following.
        await PutAsync(pair.SourceCalls, "/added/one");
        await PutAsync(pair.SourceCalls, "/added/two");
        await SetAsync(pair.SourceCalls, "/added/", keys: 1);
        await pair.PromoteAsync();

        Assert.Equal("/added/=1 /raised/=100", await ListAsync(pair.StandbyCalls));
        Assert.Matches("space exceeded", await RejectionAsync(PutAsync(pair.StandbyCalls, "/added/three")));
    }

    private static async Task SetAsync(CallInvoker cluster, string prefix, long? keys)
    {
        var quota = new Quota { Prefix = Bytes(prefix) };
        if (keys is { } limit)
            quota.Keys = limit;
        await new Tenants.TenantsClient(cluster).SetQuotaAsync(new() { Quota = quota });
    }

    private static async Task<string> ListAsync(CallInvoker cluster) => string.Join(
        ' ', (await new Tenants.TenantsClient(cluster).ListQuotasAsync(new())).Quotas.Select(
            static one => $"{one.Quota.Prefix.ToStringUtf8()}={one.Quota.Keys}"));
}
