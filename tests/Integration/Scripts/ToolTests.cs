// SPDX-License-Identifier: Apache-2.0

namespace Raft.Scripts.Tests;

/// <summary>Tests the installation of missing tools from conda-forge.</summary>
public sealed class ToolTests : IDisposable
{
    private const string Micromamba = """
        echo "micromamba $*" >> "$STATE/calls"
        [ ! -e "$STATE/is-offline" ] || exit 1
        while [ "$1" != --prefix ]; do shift; done
        mkdir -p "$2/bin"
        for tool in kubectl helm actionlint; do echo "echo fetched $tool" > "$2/bin/$tool"; done
        """;

    private readonly SimulatedMachine _machine = new();

    public ToolTests() => _machine.Install("micromamba", Micromamba);

    private IEnumerable<string> Installations => _machine.Calls.Where(call => call.StartsWith("micromamba", StringComparison.Ordinal));

    public void Dispose() => _machine.Dispose();

    [Fact]
    public async Task Installs_a_tool_only_if_it_is_unusable_and_not_cached()
    {
        _machine.HelmVersion = "v2.17.0";
        await RunAsync("need_kubernetes_tools");

        var (_, output) = await RunAsync("need_kubernetes_tools; helm; kubectl version --client");

        Assert.Equal("fetched helm\nClient Version: v1.35.0", output);
        Assert.Contains("--override-channels -c conda-forge kubernetes-helm=3.", Assert.Single(Installations));
    }

    [Fact]
    public async Task Reinstalls_a_tool_when_its_version_changes()
    {
        await RunAsync("package_of() { echo actionlint=1.0.0; }; need_tools actionlint");

        await RunAsync("need_tools actionlint");

        Assert.Equal(2, Installations.Count());
    }

    [Fact]
    public async Task A_failed_installation_is_not_cached()
    {
        _machine.Set("is-offline");
        await RunAsync("need_tools actionlint");

        var (exitCode, _) = await RunAsync("need_tools actionlint");

        Assert.Equal(1, exitCode);
        Assert.Equal(2, Installations.Count());
    }

    [Fact]
    public async Task Releases_the_lock_at_the_end_of_an_installation()
    {
        File.CreateSymbolicLink(_machine.PathOf("bin/flock"), "/usr/bin/flock");
        _machine.Remove("kubectl", "helm");

        var (exitCode, output) = await RunAsync("need_kubernetes_tools");

        Assert.Equal(0, exitCode);
        Assert.DoesNotContain("waiting for another script", output);
    }

    [Theory]
    [InlineData("need_kubernetes_tools")]
    [InlineData("RAFT_CLUSTER=plain tests/EndToEnd/cluster/cluster check")]
    public async Task Prints_installation_links_if_micromamba_is_missing(string command)
    {
        _machine.Remove("micromamba", "kubectl", "helm");

        var (exitCode, output) = await RunAsync(command);

        Assert.Equal(1, exitCode);
        foreach (var site in new[] { "kubernetes.io", "helm.sh", "mamba.readthedocs.io" }) Assert.Contains(site, output);
        Assert.Empty(_machine.Calls);
    }

    private Task<(int ExitCode, string Output)> RunAsync(string commands) =>
        _machine.ShellAsync($"source tests/prerequisites.sh; {commands}");
}
