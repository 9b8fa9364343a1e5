// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;

namespace Raft.Benchmarks.Commands;

/// <summary>Times the commands of raft-server, or their counterparts in etcd, etcdctl and etcdutl.</summary>
internal sealed class ServerCommands(FilledCluster cluster, CommandPrograms programs, CommandRows rows)
{
    private const string Key = "/server";

    private readonly TimedProgram _server = cluster.Connect(cluster.Kind.Program.Path);
    private readonly string _keys = cluster.Input.KeysTitle;

    public async Task MeasureVersionAndHelpAsync()
    {
        await rows.MeasureAsync("--version", () => _server.RunAsync(["--version"], "Version"));
        await rows.MeasureAsync("--help", () => _server.RunAsync(["--help"], "--data-dir"));
    }

    public async Task MeasureValuesAsync()
    {
        var client = Select(programs.Etcdctl);
        var bytes = cluster.Input.ValueTitle;
        await rows.MeasureAsync($"put, {bytes}", () => client.RunAsync(["put", Key, cluster.Value], "OK"));
        await rows.MeasureAsync($"get, {bytes}", () => client.RunAsync(["get", Key], cluster.Value));
    }

    /// <param name="snapshot">A file with the cluster's current revision.</param>
    public async Task MeasureSnapshotAsync(string snapshot)
    {
        var tool = Select(programs.Etcdutl);
        var revision = await cluster.GetRevisionAsync();
        var restored = cluster.Kind.IsEtcd ? "restored snapshot" : $"at revision {revision} ";
        await rows.MeasureAsync(
            $"snapshot status, {_keys}",
            () => tool.RunAsync(["snapshot", "status", snapshot, "--write-out=json"], $"\"revision\":{revision},"));
        await rows.MeasureAsync(
            $"snapshot restore, {_keys}",
            () => tool.RunAsync(["snapshot", "restore", snapshot, $"--data-dir={cluster.NewPath()}"], restored));
    }

    /// <summary>Restarts a follower, because the time of a member without a leader would be that of its election timer.</summary>
    public Task MeasureStartAsync() => rows.MeasureAsync($"start until the first read, {_keys}", async () =>
    {
        await cluster.Follower.Process!.TerminateAsync();
        var started = Stopwatch.GetTimestamp();
        await cluster.RestartAsync(cluster.Follower);
        return Stopwatch.GetElapsedTime(started);
    });

    /// <summary>Times the commands that etcd lacks.</summary>
    public async Task MeasureAdditionsAsync()
    {
        const string Prefix = SeededData.Prefix;
        var keys = cluster.Input.Keys;
        var revision = await cluster.GetRevisionAsync();
        await rows.MeasureAsync($"history --prefix, {_keys}", () => _server.RunAsync(["history", "--prefix", Prefix], $" {keys} "));
        await rows.MeasureAsync($"tenants usage, {_keys}", () => _server.RunAsync(["tenants", "usage", Prefix], $" {keys} "));
        await rows.MeasureAsync($"tenants top, {_keys}", () => _server.RunAsync(["tenants", "top"], "127.0.0.1"));
        await MeasureSalvageAsync(revision);
        await rows.MeasureOnceAsync(
            $"tenants quota, {_keys}", () => _server.RunAsync(["tenants", "quota", Prefix, $"--keys={keys}"], $"{keys} keys"));
        await rows.MeasureOnceAsync(
            $"tenants raise-revision, {_keys}",
            () => _server.RunAsync(["tenants", "raise-revision", $"--above={2 * revision}", "--discard-history"], "Raised"));
    }

    private async Task MeasureSalvageAsync(long revision)
    {
        var member = cluster.Follower;
        await member.Process!.TerminateAsync();
        await rows.MeasureAsync(
            $"snapshot salvage, {_keys}",
            () => _server.RunAsync(["snapshot", "salvage", member.DataDirectory, cluster.NewPath()], $"after revision {revision} "));
        await cluster.RestartAsync(member);
    }

    private TimedProgram Select(string counterpart) => cluster.Kind.IsEtcd ? cluster.Connect(counterpart) : _server;
}
