// SPDX-License-Identifier: Apache-2.0

using System.Runtime.Versioning;
using Microsoft.Extensions.Logging.Abstractions;
using Raft.Agent.Stores;
using Raft.Agent.Stores.Providers;
using Raft.Agent.Stores.Transfers;
using Raft.Agent.Tests.Harness;
using Raft.Agent.Tests.Stores;
using Raft.Processes;

namespace Raft.Agent.Tests.Commands;

[SupportedOSPlatform("linux")]
public sealed class SharedVolumeTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("raft-volume-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task Backups_are_found_through_a_link_and_beside_unreadable_folders_but_never_in_part()
    {
        await using var scenario = await BackupScenario.StartAsync();
        await scenario.Writers.StopAsync();
        var (variables, store) = (CommandRun.VariablesOf(scenario), scenario.Store.Volume!.Path);
        variables["RAFT_AGENT_STORE"] = Directory.CreateSymbolicLink($"{_folder}/link", store).FullName;
        var id = (string)(await CommandRun.OfAsync(variables, ["backup", "-o", "json"])).Json["id"]!;
        Directory.CreateSymbolicLink($"{store}/moved", _folder.FullName);

        var (code, output) = await ListAsync(variables, $"{store}/lost+found", $"{store}/postgres");
        Assert.True(code == 0 && output.Contains(id, StringComparison.Ordinal), output);
        Assert.Matches("left out.*postgres", output);
        Assert.Matches("moved are left out", output);
        Assert.DoesNotContain("lost+found", output, StringComparison.Ordinal);

        Assert.Equal(75, (await ListAsync(variables, $"{store}/other/raft/1f")).Code);
    }

    [Theory]
    [InlineData("a share/backups")]
    [InlineData("link")]
    public async Task Nothing_is_written_below_the_mount_point_of_a_share_that_is_not_mounted(string path)
    {
        var (expected, mounted, line) = ($"{_folder}/fstab", $"{_folder}/mounts", $"nas:/b {_folder}/a\\040share nfs defaults 0 0");
        var backups = _folder.CreateSubdirectory("a share/backups");
        Directory.CreateSymbolicLink($"{_folder}/link", "a share/backups");
        await File.WriteAllLinesAsync(expected, ["/dev/a / ext4", $"#nas:/c {backups} nfs", $"nas:/d {_folder}/a nfs", line]);
        var provider = new VolumeProvider(new($"{_folder}/{path}"), storeFolder: null, new(expected, mounted), NullLogger.Instance);
        using var store = new RetryingObjectStore(provider, "", new(), NullLogger.Instance);

        await File.WriteAllLinesAsync(mounted, ["/dev/a / ext4", line]);
        await store.PutAsync("first", new byte[1], default);
        await File.WriteAllLinesAsync(mounted, ["/dev/a / ext4"]);
        var failure = await StoreAssert.FailsAsync(StoreFailure.Unavailable, () => store.PutAsync("a/second", new byte[1], default));

        Assert.Contains("a share is not mounted", failure.Message, StringComparison.Ordinal);
        Assert.Equal("first", Assert.Single(backups.GetFileSystemInfos()).Name);
    }

    /// <summary>Runs the agent without root's right to read everything.</summary>
    private static async Task<(int Code, string Output)> ListAsync(Dictionary<string, string> variables, params string[] unreadable)
    {
        foreach (var folder in unreadable)
            Directory.CreateDirectory(folder).UnixFileMode = UnixFileMode.None;
        string[] squash = Environment.IsPrivilegedProcess ? ["setpriv", "--bounding-set=-dac_override,-dac_read_search"] : [];
        string[] command = [.. squash, AgentProcess.ProgramPath, "list"];
        await using var agent = ChildProcess.Start(command[0], command[1..], variables);
        var code = await agent.WaitForExitAsync();
        foreach (var folder in unreadable)
            Directory.Delete(folder);
        return (code, agent.Output);
    }
}
