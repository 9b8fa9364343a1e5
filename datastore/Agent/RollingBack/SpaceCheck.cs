// SPDX-License-Identifier: Apache-2.0

using Raft.AgentApi;
using Raft.Client.Commands;
using Raft.Protocol;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Agent.RollingBack;

/// <summary>Adds up the writes of a rollback, to refuse one that does not fit before it has changed anything.</summary>
internal sealed class SpaceCheck(LiveCluster cluster, IEnumerable<QuotaStatus> quotas)
{
    private readonly List<(QuotaStatus Before, QuotaStatus After)> _quotas = [.. quotas.Select(static quota => (quota, quota.Clone()))];

    /// <summary>The store grows by every put, because the replaced values stay in the history.</summary>
    private long _putBytes;

    public static async Task<SpaceCheck> CreateAsync(LiveCluster cluster)
    {
        var all = await new Tenants.TenantsClient(cluster.Reads.Invoker).ListQuotasAsync(new(), cluster.Options);
        var prefix = cluster.Range.Start;
        return new(cluster, all.Quotas.Where(
            one => one.Quota.Prefix.Span.StartsWith(prefix.Span) || prefix.Span.StartsWith(one.Quota.Prefix.Span)));
    }

    public void Add(PlannedWrite write)
    {
        _putBytes += write.Bytes;
        foreach (var (_, usage) in _quotas)
        {
            if (!write.Key.Span.StartsWith(usage.Quota.Prefix.Span))
                continue;
            usage.Bytes += write.Bytes - write.FoundBytes;
            usage.Keys += write.Action switch { RollbackAction.Create => 1, RollbackAction.Delete => -1, _ => 0 };
        }
    }

    public async Task EnsureFitsAsync()
    {
        foreach (var (before, after) in _quotas)
        {
            var (quota, name) = (before.Quota, $"The quota of '{KeyText.Of(before.Quota.Prefix.Span)}'");
            if (quota.HasKeys && after.Keys > Math.Max(quota.Keys, before.Keys))
                throw NoSpace($"{name} allows {quota.Keys} keys, but the rollback needs {after.Keys}. Raise the quota.");
            if (quota.HasBytes && after.Bytes > Math.Max(quota.Bytes, before.Bytes))
                throw NoSpace($"{name} allows {quota.Bytes} bytes, but the rollback needs {after.Bytes}. Raise the quota.");
        }

        if (_putBytes == 0)
            return;
        var maintenance = new Maintenance.MaintenanceClient(cluster.Reads.Invoker);
        var status = await maintenance.StatusAsync(new(), cluster.Options);
        var isFull = (await maintenance.AlarmAsync(new(), cluster.Options)).Alarms.Any(static alarm => alarm.Alarm == AlarmType.Nospace);
        if (isFull || (status.DbSizeQuota > 0 && status.DbSizeInUse + _putBytes > status.DbSizeQuota))
        {
            throw NoSpace(
                $"The rollback writes {TenantTables.Bytes(_putBytes)}, but the store uses {TenantTables.Bytes(status.DbSizeInUse)} of "
                + $"{TenantTables.Bytes(status.DbSizeQuota)}{(isFull ? " and has the NOSPACE alarm" : "")}. "
                + "Raise quotaBackendBytes, or free space.");
        }
    }

    private static AgentException NoSpace(string message) => new(AgentFailureReason.NoSpace, message);
}
