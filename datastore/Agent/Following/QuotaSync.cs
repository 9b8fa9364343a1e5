// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol;
using Raft.Protocol.V1;

namespace Raft.Agent.Following;

/// <summary>Gives the standby the quotas of its source. etcd has none, so its standby keeps its own. Thread-safe.</summary>
internal sealed class QuotaSync(SourceCluster source, StandbyCluster standby, ILogger logger) : IDisposable
{
    private readonly SemaphoreSlim _turn = new(1);

    public async Task RunAsync(StandbyStatus status, CancellationToken stop)
    {
        await _turn.WaitAsync(stop);
        try
        {
            // A member lists the quotas that it knows. This read is linearizable, and selects the member.
            if ((await source.ReadAsync(status, stop)).Own is not null)
                await CopyAsync(stop);
        }
        finally
        {
            _turn.Release();
        }
    }

    public void Dispose() => _turn.Dispose();

    private static List<Quota> WithoutCounters(ListQuotasResponse list) => [.. list.Quotas.Select(static status => status.Quota)];

    private async Task CopyAsync(CancellationToken stop)
    {
        var wanted = WithoutCounters(
            await source.CallAsync(static (member, options) => new Tenants.TenantsClient(member).ListQuotasAsync(new(), options), stop));
        var present = WithoutCounters(await standby.Members.CallAsync(
            member => new Tenants.TenantsClient(member).ListQuotasAsync(new(), StandbyCluster.Options(stop))));

        // A quota without limits is a removal.
        var obsolete = present.Select(static quota => quota.Prefix).Except(wanted.Select(static quota => quota.Prefix));
        foreach (var quota in obsolete.Select(static prefix => new Quota { Prefix = prefix }).Concat(wanted.Except(present)))
        {
            // After a forced promotion, the quotas are the cluster's own.
            if (!(await standby.ReadAsync(stop)).State.IsStandby)
                return;

            await standby.Members.CallAsync(
                member => new Tenants.TenantsClient(member).SetQuotaAsync(new() { Quota = quota }, StandbyCluster.Options(stop)));
            logger.LogInformation("Replaced the quota of {Prefix} with the source's setting", KeyText.Of(quota.Prefix.Span));
        }
    }
}
