// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Net.NetworkInformation;
using System.Text.RegularExpressions;

namespace Raft.Documentation.Tests;

/// <summary>Runs alone, because <c>make run</c> has fixed ports and starts the compiler.</summary>
[CollectionDefinition(DisableParallelization = true)]
[Collection(typeof(ReadmeTests))]
public sealed class ReadmeTests : IDisposable
{
    private readonly DirectoryInfo _data = Directory.CreateTempSubdirectory("raft-readme-");

    public void Dispose() => _data.Delete(recursive: true);

    [Fact]
    public async Task The_first_commands_print_what_the_README_shows()
    {
        Assert.SkipWhen(IsClientPortInUse(), "port 2379 is in use");
        var session = (await File.ReadAllTextAsync(Repository.Find("README.md"))).Split("```console")[1].Split("```")[0];
        var steps = Regex.Matches(session, @"(?m)^\$ (.*)\n((?:[^$\n].*\n)*)")
            .Select(step => (Command: step.Groups[1].Value, Output: step.Groups[2].Value)).ToList();
        Assert.Equal(3, steps.Count);

        await using var cluster = Start(steps[0].Command);
        try
        {
            await Until.TrueAsync("the members are ready", TimeSpan.FromMinutes(10), () =>
                Task.FromResult(cluster.HasExited || cluster.Output.Contains("Ctrl-C", StringComparison.Ordinal)));
            Assert.True(cluster.Output.Contains(steps[0].Output, StringComparison.Ordinal), cluster.Output);
            foreach (var (command, output) in steps.Skip(1))
            {
                await using var client = Start(command);
                Assert.Equal((0, output), (await client.WaitForExitAsync(), client.Output));
            }

            await using var second = Start(steps[0].Command);
            Assert.NotEqual(0, await second.WaitForExitAsync());
            Assert.Contains("Port 2379 is in use", second.Output, StringComparison.Ordinal);
        }
        finally
        {
            await cluster.TerminateAsync();
        }

        Assert.False(IsClientPortInUse());
    }

    /// <summary>The operator's tests run at the same time, and use this port on other loopback addresses.</summary>
    private static bool IsClientPortInUse() => IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners()
        .Where(listener => listener.Port == 2379)
        .Select(listener => listener.Address)
        .Intersect([IPAddress.Loopback, IPAddress.Any, IPAddress.IPv6Any])
        .Any();

    private ChildProcess Start(string command) =>
        ChildProcess.Start("bash", ["-c", $"cd \"$0\" && exec {command}", Repository.Root], [new("DATA", _data.FullName)]);
}
