// SPDX-License-Identifier: Apache-2.0

namespace Raft.Benchmarks.Commands;

/// <summary>Times the same etcdctl against each server.</summary>
internal sealed class EtcdctlCommands(FilledCluster cluster, CommandPrograms programs, CommandRows rows)
{
    private const string Key = "/etcdctl";

    // The default of five seconds can be too short for maintenance on a slow disk.
    private const string Timeout = "--command-timeout=1m";

    private readonly TimedProgram _etcdctl = cluster.Connect(programs.Etcdctl);
    private readonly string _keys = cluster.Input.KeysTitle;

    public async Task MeasureRequestsAsync()
    {
        var bytes = cluster.Input.ValueTitle;
        var url = cluster.Leader.ClientUrl;
        var lastKey = cluster.Keys.Max(StringComparer.Ordinal)!;
        await rows.MeasureAsync($"etcdctl put, {bytes}", () => _etcdctl.RunAsync(["put", Key, cluster.Value], "OK"));
        await rows.MeasureAsync($"etcdctl get, {bytes}", () => _etcdctl.RunAsync(["get", Key], cluster.Value));
        await rows.MeasureAsync($"etcdctl get --prefix, {_keys}", () => _etcdctl.RunAsync(["get", "--prefix", SeededData.Prefix], lastKey));
        await rows.MeasureAsync($"etcdctl member list, {_keys}", () => _etcdctl.RunAsync(["member", "list"], cluster.Follower.PeerUrl));
        await rows.MeasureAsync($"etcdctl endpoint status, {_keys}", () => _etcdctl.RunAsync(["endpoint", "status"], url));
        await rows.MeasureAsync($"etcdctl endpoint hashkv, {_keys}", () => _etcdctl.RunAsync(["endpoint", "hashkv"], url));
    }

    public Task MeasureSaveAsync(string snapshot) =>
        rows.MeasureAsync($"etcdctl snapshot save, {_keys}", () => _etcdctl.RunAsync(["snapshot", "save", snapshot], "Snapshot saved"));

    /// <summary>Overwrites all keys first, so that half of the store is obsolete.</summary>
    public async Task MeasureCleanupAsync()
    {
        await cluster.WriteKeysAsync();
        var revision = await cluster.GetRevisionAsync();
        await rows.MeasureOnceAsync(
            $"etcdctl compaction --physical, {_keys}",
            () => _etcdctl.RunAsync(["compaction", "--physical", $"{revision}", Timeout], $"compacted revision {revision}"));
        await rows.MeasureOnceAsync($"etcdctl defrag, {_keys}", () => _etcdctl.RunAsync(["defrag", Timeout], "Finished defragmenting"));
    }

    public Task MeasureDeleteAsync() => rows.MeasureOnceAsync(
        $"etcdctl del --prefix, {_keys}", () => _etcdctl.RunAsync(["del", "--prefix", SeededData.Prefix], $"{cluster.Input.Keys}\n"));
}
