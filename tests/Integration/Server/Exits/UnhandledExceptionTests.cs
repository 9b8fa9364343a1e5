// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Tests.Exits;

/// <summary>Lets a thread of a real server fail, through <see cref="StartupHook"/>.</summary>
public sealed class UnhandledExceptionTests
{
    [Theory]
    [Trait("Duration", "slow")]
    [InlineData("bug", "info", 70, "InvalidOperationException: a thread has failed.")]
    [InlineData("bug", "debug", 70, "InvalidOperationException: a thread has failed.")]
    [InlineData("memory", "info", 65, "Raise the member's memory limit")]
    public async Task A_failed_thread_ends_the_process_with_a_documented_code(string failure, string level, int code, string message)
    {
        // The native server cannot load the hook.
        var program = ServerProgram.Raft.With($"--log-level={level}") with
        {
            Path = Path.Combine(AppContext.BaseDirectory, "Raft.Server"),
            Variables = new Dictionary<string, string>
            {
                ["DOTNET_STARTUP_HOOKS"] = typeof(StartupHook).Assembly.Location,
                [StartupHook.FailureVariable] = failure,
            },
        };
        await using var cluster = await LocalCluster.StartAsync(program);
        var process = cluster.Members[0].Process!;

        // Not SIGHUP or SIGQUIT: a process inherits that they are ignored if the tests run under nohup or in the background.
        await RepairedCluster.RunAsync($"kill -s WINCH {process.Id}");

        Assert.Equal(code, await process.WaitForExitAsync());
        Assert.Contains(message, process.Output);
        Assert.Equal(level == "debug", process.Output.Contains("   at ", StringComparison.Ordinal));
    }
}
