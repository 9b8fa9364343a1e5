// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using System.Text.RegularExpressions;
using Google.Protobuf;
using Grpc.Net.Client;
using Raft.Agent.Tests.Harness;
using Raft.AgentApi;
using Raft.Processes;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Agent.Tests.Restoring;

/// <summary>Executes the commands for plain machines in <c>docs/how-to/salvage.md</c>. Only the paths are replaced.</summary>
public sealed partial class SalvageGuideTests
{

    private static readonly ByteString All = ByteString.CopyFrom(0);

    [Theory]
    [Trait("Duration", "slow")]
    [InlineData("stopped")]
    [InlineData("killed")]
    [InlineData("killed after noticing")]
    public async Task With_all_logs_deleted_the_new_cluster_has_the_keys_of_the_reported_revision(string end)
    {
        await using var cluster = await LocalCluster.StartAsync(size: 3);
        var states = await WriteAsync(cluster);
        if (end == "killed after noticing")
        {
            ListLogs("*.wal").ForEach(File.Delete);
            await Until.TrueAsync("all report the loss", () => cluster.Members.TrueForAll(
                static member => member.Process!.Output.Contains("has been removed", StringComparison.Ordinal)));
        }

        foreach (var member in cluster.Members)
            await (end == "stopped" ? member.Process!.TerminateAsync() : member.Process!.KillAsync());
        ListLogs("*").ForEach(File.Delete);

        var revision = await FollowGuideAsync(cluster, cluster.Members);

        if (end != "killed")
            Assert.Equal(states.Keys.Max(), revision);
        foreach (var member in cluster.Members)
            await AssertRestoredAsync(cluster.GetChannel(member), revision, states[revision]);

        List<string> ListLogs(string pattern) =>
            [.. cluster.Members.SelectMany(member => Directory.GetFiles(Path.Combine(member.DataDirectory, "log"), pattern))];
    }

    /// <summary>The survivor's store lacks the last write, because only the next entry records that it is committed.</summary>
    [Fact]
    [Trait("Duration", "slow")]
    public async Task After_a_power_failure_a_survivor_is_salvaged_with_the_last_write_that_it_has_served()
    {
        await using var cluster = await LocalCluster.StartAsync(size: 3);
        var states = await WriteAsync(cluster);
        var survivor = await cluster.WaitForLeaderAsync();
        await Task.WhenAll(cluster.Members.Select(static member => member.Process!.KillAsync()));
        foreach (var lost in cluster.Members.Except([survivor]))
        {
            Directory.Delete(lost.DataDirectory, recursive: true);
            Directory.CreateDirectory(lost.DataDirectory);
        }

        cluster.Restart(survivor);
        await LocalCluster.WaitUntilLiveAsync(survivor);
        await survivor.Process!.TerminateAsync();

        var revision = await FollowGuideAsync(cluster, survivors: [survivor]);

        Assert.Equal(states.Keys.Max(), revision);
        await AssertRestoredAsync(cluster.GetChannel(survivor), revision, states[revision]);
    }

    [Fact]
    public async Task A_store_that_was_never_flushed_is_salvaged_with_its_log_and_restored_as_by_the_operator()
    {
        await using var cluster = await LocalCluster.StartAsync(size: 1);
        var (member, states) = (cluster.Members[0], await WriteAsync(cluster, flushes: false));
        var quota = new Quota { Prefix = ByteString.CopyFromUtf8("key"), Keys = 100 };
        await new Tenants.TenantsClient(cluster.GetChannel(member)).SetQuotaAsync(new() { Quota = quota });
        await member.Process!.KillAsync();

        Assert.Contains("Store:     revision 1,", await RunAsync(cluster, member, block: 1), StringComparison.Ordinal);

        await using var destination = await RestoreDestination.StartAsync();
        var task = destination.CreateTask(new() { Volume = new(cluster.Folder) }, new RestoreOrigin.EtcdSnapshot("salvaged.db"));
        Assert.Null((await new TaskRunner(new ScenarioLogger()).RunAsync(task, default)).Failure);
        await destination.WaitUntilReadyAsync();
        await AssertRestoredAsync(destination.Channel, states.Keys.Max(), states[states.Keys.Max()]);
        Assert.Equal(quota, Assert.Single((await new Tenants.TenantsClient(destination.Channel).ListQuotasAsync(new())).Quotas).Quota);
    }

    [Fact]
    public async Task A_running_member_is_refused_even_without_its_lock_file()
    {
        await using var cluster = await LocalCluster.StartAsync(size: 1);
        var member = cluster.Members[0];

        Assert.Contains("Stop the member first", await RunAsync(cluster, member, block: 0, exitCode: 65), StringComparison.Ordinal);
        File.Delete(Path.Combine(member.DataDirectory, "lock"));
        Assert.Contains("Stop the member first", await RunAsync(cluster, member, block: 0, exitCode: 65), StringComparison.Ordinal);
    }

    /// <summary>Returns the keys after each acknowledged write, by revision.</summary>
    private static async Task<Dictionary<long, RangeResponse>> WriteAsync(LocalCluster cluster, bool flushes = true)
    {
        var channel = cluster.GetChannel(await cluster.WaitForLeaderAsync());
        var (kv, states) = (new KV.KVClient(channel), new Dictionary<long, RangeResponse>());
        for (var number = 0; number < 20; number++)
        {
            var (key, value) = (ByteString.CopyFromUtf8($"key{number % 7}"), ByteString.CopyFrom(new byte[number * 500]));
            var put = await kv.PutAsync(new() { Key = key, Value = value });
            states[put.Header.Revision] = await kv.RangeAsync(new() { Key = All, RangeEnd = All });
            if (flushes && number == 10)
                await new Maintenance.MaintenanceClient(channel).DefragmentAsync(new());
        }

        return states;
    }

    /// <returns>The revision that the salvage has reported.</returns>
    private static async Task<long> FollowGuideAsync(LocalCluster cluster, List<LocalMember> survivors)
    {
        var dryRuns = await Task.WhenAll(
            survivors.Select(async member => (Member: member, Output: await RunAsync(cluster, member, block: 0))));
        var chosen = dryRuns.MaxBy(static run => (Read(run.Output, "Reached: +term"), Read(run.Output, "Reached:.*index")));
        var revision = Read(await RunAsync(cluster, chosen.Member, block: 1), "Writes after revision");
        Assert.Equal(Read(chosen.Output, "Revision:"), revision);
        if (!OperatingSystem.IsWindows())
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(Path.Combine(cluster.Folder, "salvaged.db")));

        await Task.WhenAll(cluster.Members.Select(member => RunAsync(cluster, member, block: 2)));
        foreach (var member in cluster.Members)
        {
            await member.Process!.DisposeAsync();
            cluster.Restart(member);
        }

        await cluster.WaitUntilReadyAsync();
        return revision;

        static long Read(string output, string label) =>
            long.Parse(Regex.Match(output, label + @" +(\d+)").Groups[1].Value, CultureInfo.InvariantCulture);
    }

    private static async Task AssertRestoredAsync(GrpcChannel channel, long revision, RangeResponse expected)
    {
        var actual = await new KV.KVClient(channel).RangeAsync(new() { Key = All, RangeEnd = All });
        Assert.Equal(expected.Kvs, actual.Kvs);
        var clock = Protocol.RevisionJump.RevisionAt(DateTimeOffset.UtcNow);
        Assert.InRange(actual.Header.Revision, Math.Max(revision, clock - Protocol.RevisionJump.Margin), clock);
    }

    private static async Task<string> RunAsync(LocalCluster cluster, LocalMember member, int block, int exitCode = 0)
    {
        var commands = ShellBlock().Matches(await File.ReadAllTextAsync(Repository.Find("docs/how-to/salvage.md")))[block].Groups[1].Value
            .Replace("/var/lib/raft/data", member.DataDirectory, StringComparison.Ordinal)
            .Replace("/var/lib/raft/salvaged.db", Path.Combine(cluster.Folder, "salvaged.db"), StringComparison.Ordinal)
            .Replace("raft-server ", $"'{ServerProgram.Raft.Path}' ", StringComparison.Ordinal);
        await using var shell = ChildProcess.Start("bash", ["-ec", commands], new Dictionary<string, string>
        {
            ["NAME"] = member.Name,
            ["PEER_URL"] = member.PeerUrl,
            ["MEMBERS"] = string.Join(',', cluster.Members.Select(static other => $"{other.Name}={other.PeerUrl}")),
        });
        Assert.True(await shell.WaitForExitAsync() == exitCode, shell.Output);
        return shell.Output;
    }

    [GeneratedRegex("```sh\n(.*?)```", RegexOptions.Singleline)]
    private static partial Regex ShellBlock();
}
