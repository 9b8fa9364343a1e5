// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Tests.Services;

public sealed class ValueCommandTests
{
    [Fact]
    public async Task Put_and_get_skip_a_stopped_member_and_take_no_mistyped_flag_for_a_value()
    {
        await using var cluster = await LocalCluster.StartAsync(1);
        var endpoints = $"--endpoints=127.0.0.1:{FreePort.Take()},{cluster.Endpoints}";

        Assert.Equal((0, ""), await ServerCommand.RunAsync("get", endpoints, "größe"));
        Assert.Equal((0, "OK\n"), await ServerCommand.RunAsync("put", endpoints, "--", "größe", "-1 m"));
        var (code, output) = await ServerCommand.RunAsync("put", endpoints, "größe", "--ignore-value");

        Assert.StartsWith("VALUE is missing", (await ServerCommand.RunAsync("put", endpoints, "größe")).Output, StringComparison.Ordinal);
        Assert.Equal(64, code);
        Assert.Contains("unknown flag --ignore-value", output, StringComparison.Ordinal);
        Assert.Equal((0, "größe\n-1 m\n"), await ServerCommand.RunAsync("get", endpoints, "größe"));
    }
}
