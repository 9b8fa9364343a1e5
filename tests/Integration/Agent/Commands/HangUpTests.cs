// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Tests.Harness;
using Raft.AgentApi;
using Raft.Processes;

namespace Raft.Agent.Tests.Commands;

/// <summary>The terminal closes while a command has a decrypted copy of the data.</summary>
public sealed class HangUpTests
{
    [Theory]
    [Trait("Duration", "slow")]
    [InlineData("env --default-signal=HUP", AgentExitCodes.TemporaryFailure)]
    [InlineData("nohup", 0)]
    public async Task A_restore_removes_its_copy_of_the_data_and_continues_only_under_nohup(string launcher, int exitCode)
    {
        await using var scenario = await BackupScenario.StartAsync();
        await scenario.FillAsync(mebibytes: 48);
        await scenario.BackUpAsync("one");
        var folder = Directory.CreateDirectory(Path.Combine(scenario.Cluster.Folder, "out"));
        string[] arguments = ["-c", $"exec {launcher} \"$0\" restore \"$1/restored.db\"", AgentProcess.ProgramPath, folder.FullName];
        await using var restore = ChildProcess.Start("sh", arguments, [.. CommandRun.VariablesOf(scenario)]);
        await Until.TrueAsync("the restore has begun", () => folder.GetDirectories().Length > 0);

        await restore.SendSignalAsync("HUP");

        Assert.Equal(exitCode, await restore.WaitForExitAsync());
        Assert.Equal(exitCode == 0 ? "restored.db" : "", string.Join(' ', folder.GetFileSystemInfos().Select(static entry => entry.Name)));
    }

    [Fact]
    [Trait("Duration", "slow")]
    public async Task The_status_of_a_snapshot_removes_its_copy_of_the_data()
    {
        await using var scenario = await BackupScenario.StartAsync();
        await scenario.FillAsync(mebibytes: 48);
        await scenario.BackUpAsync("one");
        var file = Path.Combine(scenario.Cluster.Folder, "restored.db");
        await CommandRun.OfAsync(CommandRun.VariablesOf(scenario), ["restore", file]);
        var scratch = Directory.CreateDirectory(Path.Combine(scenario.Cluster.Folder, "scratch"));
        string[] arguments = ["--default-signal=HUP", scenario.Cluster.Program.Path, "snapshot", "status", file];
        await using var status = ChildProcess.Start("env", arguments, [new("TMPDIR", scratch.FullName)]);
        await Until.TrueAsync("the copy has begun", () => scratch.GetDirectories().Length > 0);

        await status.SendSignalAsync("HUP");

        Assert.Equal(0, await status.WaitForExitAsync());
        Assert.Empty(scratch.GetDirectories());
    }
}
