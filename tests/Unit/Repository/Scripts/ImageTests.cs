// SPDX-License-Identifier: Apache-2.0

using System.Text.Json;

namespace Raft.Scripts.Tests;

/// <summary>
/// Tests the image builds. The lock files of both platforms must list the same packages, because images are built for whichever platform
/// the Docker server uses.
/// </summary>
[Trait("Starts", "processes")]
public sealed class ImageTests
{
    [Theory]
    [InlineData("datastore/Agent")]
    [InlineData("datastore/Server")]
    [InlineData("operator/Host")]
    public void Both_platforms_are_restored_with_the_same_packages(string project) =>
        Assert.Equal(Packages($"{project}/packages.linux-x64.lock.json"), Packages($"{project}/packages.linux-arm64.lock.json"));

    [Theory]
    [InlineData("datastore/Agent")]
    [InlineData("datastore/Server")]
    [InlineData("operator/Host")]
    public void Images_use_the_same_package_versions_as_other_builds(string project)
    {
        var others = Packages($"{project}/packages.lock.json");

        Assert.DoesNotContain(
            Packages($"{project}/packages.linux-x64.lock.json"),
            package => others.TryGetValue(package.Key, out var version) && version != package.Value);
    }

    /// <summary>The restore layer must stay cached, because a NuGet restore is slow and requires network access.</summary>
    [Theory]
    [InlineData("datastore/Agent")]
    [InlineData("datastore/Server")]
    [InlineData("operator/Host")]
    public async Task A_new_source_folder_does_not_invalidate_the_restore_layer(string project)
    {
        using var machine = new SimulatedMachine();
        var filter = SimulatedMachine.Read($"{project}/Dockerfile").Split('\n')
            .Single(line => line.StartsWith("RUN find /source ", StringComparison.Ordinal))["RUN ".Length..].Replace("/source", "source");

        var (_, output) = await machine.ShellAsync($"mkdir -p source/A/B; touch source/A.csproj source/A/B/C.cs; {filter}; ls source");

        Assert.Equal("A.csproj\n", output);
    }

    [Fact]
    public void End_to_end_builds_disable_the_shared_compiler_server()
    {
        var builds = SimulatedMachine.ScriptsOf("tests/EndToEnd").Concat(SimulatedMachine.ScriptsOf("operator/deploy"))
            .Where(script => SimulatedMachine.Read(script).Contains("dotnet publish", StringComparison.Ordinal));

        Assert.NotEmpty(builds);
        Assert.All(
            builds,
            static script => Assert.Contains("UseSharedCompilation=false", SimulatedMachine.Read(script), StringComparison.Ordinal));
    }

    private static SortedDictionary<string, string> Packages(string lockFile)
    {
        using var content = JsonDocument.Parse(SimulatedMachine.Read(lockFile));
        return new(content.RootElement.GetProperty("dependencies").GetProperty("net10.0").EnumerateObject()
            .Where(package => package.Value.TryGetProperty("resolved", out _))
            .ToDictionary(package => package.Name, package => package.Value.GetProperty("resolved").GetString()!));
    }
}
