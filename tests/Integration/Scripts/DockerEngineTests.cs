// SPDX-License-Identifier: Apache-2.0

namespace Raft.Scripts.Tests;

/// <summary>
/// Verifies that <c>tests/EndToEnd/docker/test.sh</c> is skipped where Docker is not permitted, fails if Docker does not start for another
/// reason, and cleans up after a run that was killed.
/// </summary>
public sealed class DockerEngineTests : IDisposable
{
    private const int NotPermitted = 3;
    private readonly SimulatedMachine _machine = new();

    public DockerEngineTests()
    {
        foreach (var program in new[] { "unshare", "iptables", "iptables-save", "ip" }) _machine.Install(program, "exit 0");
        _machine.Install("pgrep", "exit 1");
        _machine.Install("setsid", "exec \"$@\"");
        _machine.Install("kind", "exit 1", "home/.cache/raft/docker-26/usr/bin");
        _machine.Set("docker-is-stopped");
    }

    public void Dispose() => _machine.Dispose();

    [Theory]
    [InlineData("exec sleep 5")]
    [InlineData("echo 'failed to start daemon'; exit 1")]
    public async Task Fails_if_the_docker_engine_does_not_start(string engine)
    {
        _machine.Install("dockerd", engine);

        var (exitCode, output) = await _machine.RunAsync("tests/EndToEnd/docker/engine.sh", ["up"], "ENGINE_TIMEOUT=1");

        Assert.Equal(1, exitCode);
        Assert.Contains("starting Docker: failed", output);
    }

    [Theory]
    [InlineData("unshare")]
    [InlineData("iptables")]
    public async Task Missing_privileges_produce_a_distinct_exit_code(string program)
    {
        _machine.Install(program, "echo 'Operation not permitted' >&2; exit 1");

        var (exitCode, _) = await _machine.RunAsync("tests/EndToEnd/docker/engine.sh", ["up"]);

        Assert.Equal(NotPermitted, exitCode);
    }

    [Fact]
    public async Task Does_not_start_if_another_daemon_is_running()
    {
        _machine.Install("pgrep", "exit 0");

        var (exitCode, output) = await _machine.RunAsync("tests/EndToEnd/docker/engine.sh", ["up"]);

        Assert.Equal(NotPermitted, exitCode);
        Assert.Contains("another Docker daemon is running", output);
    }

    [Theory]
    [InlineData("ip", "docker0 DOWN")]
    [InlineData("iptables-save", ":DOCKER_OUTPUT - [0:0]")]
    [InlineData("iptables-save", "-A INPUT -i docker0 -j ACCEPT")]
    public async Task Does_not_start_if_a_stopped_daemon_has_left_its_networks(string program, string leftover)
    {
        _machine.Install(program, $"echo '{leftover}'");

        var (exitCode, output) = await _machine.RunAsync("tests/EndToEnd/docker/engine.sh", ["up"]);

        Assert.Equal(NotPermitted, exitCode);
        Assert.Contains("another Docker daemon has left bridges or firewall rules", output);
    }

    [Fact]
    public async Task Saves_the_forward_policy_before_it_starts_the_daemon()
    {
        _machine.Install("iptables", "echo '-P FORWARD DROP'");
        _machine.Install("dockerd", "exit 1");

        await _machine.RunAsync("tests/EndToEnd/docker/engine.sh", ["up"]);

        var saved = Assert.Single(Directory.GetFiles(_machine.PathOf("home/.cache/raft/docker-run"), "forward-policy-*"));
        Assert.Equal(["DROP"], await File.ReadAllLinesAsync(saved, TestContext.Current.CancellationToken));
    }

    [Fact]
    public Task Removes_the_containers_mounts_and_bridges_of_a_killed_daemon() =>
        IsolatedScript.AssertSucceedsAsync("clean-up-killed-daemon.sh", "tests/EndToEnd/docker");
}
