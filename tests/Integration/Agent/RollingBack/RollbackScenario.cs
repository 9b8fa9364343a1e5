// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Agent.Tests.Harness;
using Raft.AgentApi;
using Raft.Processes;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Pair = Raft.Protocol.Etcd.KeyValue;

namespace Raft.Agent.Tests.RollingBack;

/// <summary>The steps that the rollback tests share. The scenario's own writers keep writing outside the prefix.</summary>
internal static class RollbackScenario
{
    public const string Prefix = "/app/";

    public static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    public static async Task<long> WriteAsync(this BackupScenario scenario, string key, string value, long lease = 0) =>
        (await scenario.Keys.PutAsync(new() { Key = Bytes(key), Value = Bytes(value), Lease = lease })).Header.Revision;

    public static async Task<long> DeleteAsync(this BackupScenario scenario, string key, string end = "") =>
        (await scenario.Keys.DeleteRangeAsync(new() { Key = Bytes(key), RangeEnd = Bytes(end) })).Header.Revision;

    /// <summary>Writes numbered keys under the prefix, and returns the last revision.</summary>
    public static async Task<long> WriteManyAsync(this BackupScenario scenario, int count, int valueBytes, string name = "key")
    {
        var value = Bytes(new string('v', valueBytes));
        foreach (var numbers in Enumerable.Range(0, count).Chunk(100))
        {
            var puts = numbers.Select(number => new PutRequest { Key = Bytes($"{Prefix}{name}-{number:D6}"), Value = value });
            await scenario.Keys.TxnAsync(new() { Success = { puts.Select(put => new RequestOp { RequestPut = put }) } });
        }

        return await scenario.GetRevisionAsync();
    }

    public static async Task<long> GetRevisionAsync(this BackupScenario scenario) => (await scenario.GetPositionAsync()).Applied.Revision;

    /// <summary>Compacts everything, including the last write.</summary>
    public static async Task CompactAsync(this BackupScenario scenario)
    {
        await scenario.WriteAsync("compaction", "first");
        await scenario.Keys.CompactAsync(new() { Revision = await scenario.WriteAsync("compaction", "second") });
    }

    public static async Task<List<Pair>> ReadAsync(this BackupScenario scenario, string first = Prefix, string end = "/app0") =>
        [.. (await scenario.Keys.RangeAsync(new() { Key = Bytes(first), RangeEnd = Bytes(end) })).Kvs];

    public static async Task<long> CountAsync(this BackupScenario scenario) =>
        (await scenario.Keys.RangeAsync(new() { Key = Bytes(Prefix), RangeEnd = Bytes("/app0"), CountOnly = true })).Count;

    public static async Task<string> DescribeAsync(this BackupScenario scenario) => string.Join(
        ' ', (await scenario.ReadAsync()).Select(pair => $"{pair.Key.ToStringUtf8()[Prefix.Length..]}={pair.Value.ToStringUtf8()}"));

    public static Task SetQuotaAsync(this BackupScenario scenario, Quota quota)
    {
        quota.Prefix = Bytes(Prefix);
        return new Tenants.TenantsClient(scenario.Channel).SetQuotaAsync(new() { Quota = quota }).ResponseAsync;
    }

    public static Task<RollbackTask> RequestAsync(this BackupScenario scenario, long revision, bool hasArchive = false) =>
        scenario.RequestAsync(new RecoveryPoint(Revision: revision), hasArchive);

    public static async Task<RollbackTask> RequestAsync(this BackupScenario scenario, RecoveryPoint target, bool hasArchive) =>
        new(scenario.Location, scenario.Members, Prefix, target, scenario.Cluster.Folder)
        {
            RequestedRevision = await scenario.GetRevisionAsync(),
            Store = hasArchive ? scenario.Store : null,
            IsArchiving = hasArchive,
        };

    public static RollbackTask Through(this RollbackTask task, TcpRelay relay) => task with { Members = new([new("relay", relay.Url)]) };

    public static async Task<RollbackReport> RollBackAsync(this BackupScenario scenario, RollbackTask task) =>
        (await scenario.SucceedAsync(task)).Rollback!;
}
