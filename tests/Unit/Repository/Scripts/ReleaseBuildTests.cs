// SPDX-License-Identifier: Apache-2.0

namespace Raft.Scripts.Tests;

/// <summary>Tests how the released versions are built into the cache, which all commands and clones on a machine share.</summary>
[Trait("Starts", "processes")]
public sealed class ReleaseBuildTests : IDisposable
{
    private const string Script = "tests/build-releases.sh";
    private const string Commit = "ca9c3444";
    private const string Folder = $"home/.cache/raft/releases/{Commit}";

    private readonly SimulatedMachine _machine = new();

    public ReleaseBuildTests()
    {
        _machine.Link("flock");
        _machine.CopyIntoRepository(Script);
        _machine.CopyIntoRepository("docs/reference/versions.md");
        Directory.CreateDirectory(_machine.PathOf($"{Folder}/source/datastore/Server"));
        // The build is slow, so that concurrent commands overlap.
        _machine.Install("dotnet", """
            echo "dotnet $*" >> "$STATE/calls"
            [ ! -e /dev/fd/9 ] || touch "$STATE/inherited-lock"
            while [ "$1" != --output ]; do shift; done
            mkdir -p "$2"
            sleep 0.3
            """);
    }

    public void Dispose() => _machine.Dispose();

    [Fact]
    public async Task Concurrent_commands_build_a_release_once()
    {
        var runs = await Task.WhenAll(BuildAsync(), BuildAsync(), BuildAsync());

        Assert.All(runs, static run => Assert.True(run.ExitCode == 0, run.Output));
        Assert.Single(_machine.Calls);
        Assert.True(Directory.Exists(_machine.PathOf($"{Folder}/Server")));
    }

    [Fact]
    public async Task The_compiler_does_not_inherit_the_lock()
    {
        await BuildAsync();

        Assert.Single(_machine.Calls);
        Assert.False(File.Exists(_machine.PathOf("state/inherited-lock")));
    }

    private Task<(int ExitCode, string Output)> BuildAsync() => _machine.RunAsync(Script, ["programs"], $"ONLY_RELEASE={Commit}");
}
