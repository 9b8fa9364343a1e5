// SPDX-License-Identifier: Apache-2.0

namespace Raft.Scripts.Tests;

/// <summary>Tests which image builds use the published KubeOps packages, and which use the substitute.</summary>
[Trait("Starts", "processes")]
public sealed class KubeOpsVariantTests : IDisposable
{
    private const string Dockerfile = "operator/Host/Dockerfile";

    private readonly SimulatedMachine _machine = new();

    /// <summary>An argument applies only to the later instructions of its own stage.</summary>
    [Fact]
    public void The_Dockerfile_restores_and_publishes_with_the_packages_by_default()
    {
        var commands = SimulatedMachine.Read(Dockerfile).Split('\n')
            .SkipWhile(static line => line != "ARG UseKubeOpsPackage=true")
            .TakeWhile(static line => !line.StartsWith("FROM ", StringComparison.Ordinal))
            .Where(static line => line.Contains("-p:UseKubeOpsPackage=${UseKubeOpsPackage}"));

        Assert.Equal(["restore", "publish"], commands.Select(static line => line.Split(' ')[2]));
    }

    [Theory]
    [InlineData]
    [InlineData("UseKubeOpsPackage=")]
    public async Task A_Docker_build_keeps_the_default_of_the_Dockerfile(params string[] settings)
    {
        var (exitCode, output) = await BuildAsync(settings);

        Assert.True(exitCode == 0, output);
        Assert.DoesNotContain("UseKubeOpsPackage", Assert.Single(_machine.Calls, static call => call.Contains(Dockerfile)));
    }

    [Fact]
    public async Task The_environment_selects_the_substitute_for_a_Docker_build()
    {
        var (exitCode, output) = await BuildAsync("UseKubeOpsPackage=false");

        Assert.True(exitCode == 0, output);
        Assert.Contains(Dockerfile, Assert.Single(_machine.Calls, static call => call.Contains("--build-arg UseKubeOpsPackage=false ")));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true, "UseKubeOpsPackage=true")]
    public async Task A_build_without_Docker_uses_the_packages_only_on_request(bool usesPackages, params string[] settings)
    {
        _machine.Set("docker-is-stopped");
        _machine.Set("is-root");
        // Replace cp too, because the real machine may have no time zone database to copy.
        _machine.Remove("cp");
        foreach (var program in (string[])["apt-get", "buildah", "cp", "gcc"])
            _machine.Install(program, "true");
        _machine.Install("dotnet", """
            echo "dotnet $* UseKubeOpsPackage=$UseKubeOpsPackage" >> "$STATE/calls"
            while [ $# -gt 0 ]; do [ "$1" != --output ] || mkdir -p "$2"; shift; done
            """);

        var (exitCode, output) = await BuildAsync(settings);

        Assert.True(exitCode == 0, output);
        var publish = Assert.Single(_machine.Calls, static call => call.Contains("operator/Host"));
        Assert.Equal(usesPackages, publish.Contains("UseKubeOpsPackage=true"));
    }

    [Fact]
    public async Task An_invalid_value_is_rejected_before_any_build()
    {
        Assert.Equal((2, "UseKubeOpsPackage must be true or false; got '1'\n"), await BuildAsync("UseKubeOpsPackage=1"));
        Assert.Empty(_machine.Calls);
    }

    public void Dispose() => _machine.Dispose();

    private Task<(int ExitCode, string Output)> BuildAsync(params string[] settings) =>
        _machine.RunAsync("operator/deploy/images/build.sh", ["dev"], settings);
}
