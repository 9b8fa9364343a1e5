// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Layout;
using Raft.Agent.Tests.Commands;
using Raft.Agent.Tests.Following;
using Raft.Agent.Tests.Harness;
using Raft.AgentApi;
using Raft.Processes;
using Raft.Protocol.Etcd;

namespace Raft.Agent.Tests.Guarantees;

/// <summary>A cluster keeps its ID, but starts another history, and its backups continue.</summary>
public sealed class BackupHistoryTests
{
    [Theory]
    [InlineData("rebuilt", 1)]
    [InlineData("rebuilt", 60)]
    [InlineData("rewound", 1)]
    [InlineData("rewound", 60)]
    public async Task Retention_keeps_the_last_backup_of_each_history_and_a_restore_does_not_guess(string accident, int laterWrites)
    {
        await using var cluster = await LocalCluster.StartAsync(1);
        var (member, disk) = (cluster.Members[0], Path.Combine(cluster.Folder, "disk"));
        var variables = new Dictionary<string, string>
        {
            ["ETCDCTL_ENDPOINTS"] = cluster.Endpoints,
            ["RAFT_AGENT_STORE"] = Directory.CreateDirectory(Path.Combine(cluster.Folder, "store")).FullName,
            ["RAFT_AGENT_SCRATCH_DIR"] = cluster.Folder,
        };
        await RestartAsync(async () =>
        {
            await using var copy = ChildProcess.Start("cp", ["-a", member.DataDirectory, disk]);
            Assert.Equal(0, await copy.WaitForExitAsync());
        });
        await WriteAsync("first", 30);
        await using (var archiver = ChildProcess.Start(AgentProcess.ProgramPath, ["archive", "--max-delay=1s"], variables))
            await Until.TrueAsync("the log is archived", () => archiver.Output.Contains("can be restored", StringComparison.Ordinal));
        await RestartAsync(() =>
        {
            Directory.Delete(member.DataDirectory, recursive: true);
            if (accident == "rewound")
                Directory.Move(disk, member.DataDirectory);
            return Task.CompletedTask;
        });
        await WriteAsync("second", laterWrites);

        await CommandRun.OfAsync(variables, ["backup", "--keep-last=1"]);
        await CommandRun.OfAsync(variables, ["backup", "--keep-last=1"]);

        var refusal = await CommandRun.OfAsync(variables, ["restore", $"{cluster.Folder}/guess.db"], expected: null);
        Assert.Contains("Select one with --cluster", refusal.Error, StringComparison.Ordinal);
        var listed = (await CommandRun.OfAsync(variables, ["list", "-o=json"])).Json["clusters"]!.AsArray();
        Assert.Equal([1, 1], listed.Select(history => history!["backups"]!.AsArray().Count));
        foreach (var (history, value) in listed.Zip(["second", "first"]))
        {
            var file = Path.Combine(cluster.Folder, $"{value}.db");
            await CommandRun.OfAsync(variables, ["restore", file, $"--cluster={history!["cluster"]}"]);
            await using var restored = await CommandTests.RestoreClusterAsync(file, size: 1);
            var read = await new KV.KVClient(restored.GetChannel(restored.Members[0])).RangeAsync(new() { Key = StandbyPair.Bytes("key") });
            Assert.Equal(value, read.Kvs[0].Value.ToStringUtf8());
        }

        async Task RestartAsync(Func<Task> changeAsync)
        {
            await member.Process!.TerminateAsync();
            await changeAsync();
            cluster.Start(member);
            await cluster.WaitUntilReadyAsync();
        }

        async Task WriteAsync(string value, int count)
        {
            for (var number = 0; number < count; number++)
                await StandbyPair.PutAsync(cluster.GetChannel(member).CreateCallInvoker(), "key", value);
        }
    }

    [Fact]
    public async Task A_running_archiver_does_not_append_the_log_of_a_rebuilt_cluster_that_has_overtaken_it()
    {
        await using var cluster = await LocalCluster.StartAsync(1);
        var member = cluster.Members[0];
        var variables = new Dictionary<string, string>
        {
            ["ETCDCTL_ENDPOINTS"] = cluster.Endpoints,
            ["RAFT_AGENT_STORE"] = Directory.CreateDirectory(Path.Combine(cluster.Folder, "store")).FullName,
            ["RAFT_AGENT_SCRATCH_DIR"] = cluster.Folder,
        };
        await StandbyPair.PutAsync(cluster.GetChannel(member).CreateCallInvoker(), "abandoned");
        await using var archiver = ChildProcess.Start(AgentProcess.ProgramPath, ["archive", "--max-delay=1s"], variables);
        await Until.TrueAsync("the log is archived", () => archiver.Output.Contains("can be restored", StringComparison.Ordinal));

        await archiver.SuspendAsync();
        await member.Process!.KillAsync();
        Directory.Delete(member.DataDirectory, recursive: true);
        cluster.Start(member);
        await cluster.WaitUntilReadyAsync();
        for (var number = 0; number < 30; number++)
            await StandbyPair.PutAsync(cluster.GetChannel(member).CreateCallInvoker(), "current");
        await archiver.ResumeAsync();

        await Until.TrueAsync("a second history", () => archiver.Output.Contains("now belong to the cluster", StringComparison.Ordinal));
        var first = (string)(await CommandRun.OfAsync(variables, ["list", "-o=json"])).Json["clusters"]!.AsArray()[^1]!["cluster"]!;
        var restored = await CommandRun.OfAsync(variables, ["restore", $"{cluster.Folder}/first.db", $"--cluster={first}", "-o=json"]);
        Assert.Equal(2, (long)restored.Json["restore"]!["originalRevision"]!);
    }

    /// <summary>The operator of 0.9.0, and agents of earlier releases, wrote all histories of an ID to one folder.</summary>
    [Fact]
    public async Task In_a_shared_folder_retention_applies_only_to_the_current_history()
    {
        await using var scenario = await BackupScenario.StartAsync();
        await scenario.Writers.StopAsync();
        for (var number = 0; number < 30; number++)
            await scenario.PutAsync("first");
        var abandoned = await scenario.BackUpAsync("abandoned");
        var member = scenario.Cluster.Members[0];
        await member.Process!.KillAsync();
        Directory.Delete(member.DataDirectory, recursive: true);
        scenario.Cluster.Start(member);
        await scenario.Cluster.WaitUntilReadyAsync();
        foreach (var name in (string[])["expired", "current"])
        {
            await StandbyPair.PutAsync(scenario.Cluster.GetChannel(member).CreateCallInvoker(), name);
            await scenario.SucceedAsync(scenario.Backup(name));
        }

        await scenario.SucceedAsync(scenario.Retention(new(Last: 1)));

        var remaining = (await scenario.ListAsync("full/")).Where(ObjectNames.IsManifest).Select(name => name.Split('/')[^2]);
        Assert.Equal(["abandoned", "current"], remaining.Order());
        await using var destination = await RestoreDestination.StartAsync();
        var latest = destination.CreateTask(scenario.Store, BackupScenario.Newest());
        await scenario.FailAsync(latest, AgentFailureReason.TargetAmbiguous, $"--log-index {abandoned.LogIndex}");
        var chosen = destination.CreateTask(scenario.Store, BackupScenario.Newest(new(LogIndex: abandoned.LogIndex)));
        Assert.Equal(abandoned.Revision, (await scenario.SucceedAsync(chosen)).Restore!.Revision);
    }
}
