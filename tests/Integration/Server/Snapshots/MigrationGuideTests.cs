// SPDX-License-Identifier: Apache-2.0

using System.Text.RegularExpressions;

namespace Raft.Server.Tests.Snapshots;

/// <summary>Executes the commands in <c>docs/how-to/migrate-to-etcd.md</c>. Only the ports are replaced.</summary>
[Trait("Needs", "programs")]
public sealed partial class MigrationGuideTests
{
    private static readonly string[] Setup =
    [
        "put app/a 1", "put app/a 2", "put secret 3", "user add root:root", "user grant-role root root", "user add alice:pw",
        "user add \uFF21 --no-password", "user add \U0001F600 --no-password", "role add app",
        "role grant-permission app --prefix read app/", "user grant-role alice app", "auth enable",
    ];

    [Fact]
    public async Task The_guide_moves_keys_leases_and_users_to_etcd_and_back()
    {
        await using var source = await LocalCluster.StartAsync(1, "--bcrypt-cost=4");
        var lease = (await Etcdctl.RunAsync(source.Endpoints, "lease", "grant", "3600")).Split(' ')[1];
        foreach (var command in Setup.Prepend($"put leased 0 --lease={lease}"))
            await Etcdctl.RunAsync(source.Endpoints, command.Split(' '));

        var ports = new Dictionary<string, int> { ["2379"] = source.Members[0].ClientPort };
        var guide = await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "migrate-to-etcd.md"));
        var commands = Port().Replace(
            string.Concat(ShellBlock().Matches(guide).Select(block => block.Groups[1].Value)),
            port => $"{(ports.TryGetValue(port.Value, out var known) ? known : ports[port.Value] = FreePort.Take())}");

        File.CreateSymbolicLink(Path.Combine(source.Folder, "raft-server"), ServerProgram.Raft.Path);

        // The timeout command passes SIGTERM on to the servers that the guide starts in the background.
        await using var shell = ChildProcess.Start(
            "timeout", ["300", "bash", "-ec", $"trap 'kill $(jobs -p); wait' EXIT; cd '{source.Folder}'\n{commands}echo GUIDE-END; wait"],
            new Dictionary<string, string>
            {
                ["PATH"] = $"{EtcdRelease.Folder}:{source.Folder}:{Environment.GetEnvironmentVariable("PATH")}",
                ["ETCDCTL_USER"] = "root:root",
                ["ETCDCTL_DIAL_TIMEOUT"] = "60s",
                ["ETCDCTL_COMMAND_TIMEOUT"] = "60s",
            });
        try
        {
            await Until.TrueAsync(
                "the guide ends", TimeSpan.FromMinutes(4),
                () => Task.FromResult(shell.HasExited || shell.Output.Contains("GUIDE-END", StringComparison.Ordinal)));
            Assert.False(shell.HasExited, shell.RecentOutput);
            Assert.Contains("The data is identical.", shell.Output, StringComparison.Ordinal);
            await AssertDataAsync($"http://127.0.0.1:{ports["12379"]}", lease);
            await AssertDataAsync($"http://127.0.0.1:{ports["13379"]}", lease);
        }
        finally
        {
            await shell.TerminateAsync();
        }
    }

    private static async Task AssertDataAsync(string url, string lease)
    {
        Assert.Equal("app/a\n1\n", await RunAsync("--user=alice:pw get app/a --rev=3"));
        Assert.Matches("permission denied", (await Etcdctl.TryAsync(url, "--dial-timeout=60s", "--user=alice:pw", "get", "secret")).Output);
        Assert.Matches(@"TTL\(3600s\).*\[leased\]", await RunAsync($"--user=root:root lease timetolive {lease} --keys"));
        await RunAsync("--user=root:root user get \uFF21");
        await RunAsync("--user=root:root user get \U0001F600");

        Task<string> RunAsync(string command) => Etcdctl.RunAsync(url, ["--dial-timeout=60s", .. command.Split(' ')]);
    }

    [GeneratedRegex("```sh\n(.*?)```", RegexOptions.Singleline)]
    private static partial Regex ShellBlock();

    [GeneratedRegex(@"(?<=127\.0\.0\.1:)\d+")]
    private static partial Regex Port();
}
