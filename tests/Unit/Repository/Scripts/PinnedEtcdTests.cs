// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using System.Text.RegularExpressions;

namespace Raft.Scripts.Tests;

/// <summary>Tests the download of etcd's releases, with a simulated curl that copies an archive.</summary>
[Trait("Starts", "processes")]
public sealed class PinnedEtcdTests : IDisposable
{
    private const string Script = "operator/deploy/etcd-release.sh";

    private readonly SimulatedMachine _machine = new();

    public PinnedEtcdTests()
    {
        _machine.Link("gzip", "install", "tar");
        _machine.Remove("uname");
        _machine.Install("uname", "echo Linux x86_64");
        _machine.Install("apt-get", """echo "apt-get $*" >> "$STATE/calls"; exit 1""");
        _machine.Install("curl", """
            while [ "$1" != --output ]; do shift; done
            echo "curl $3" >> "$STATE/calls"
            cp "$STATE/archive" "$2"
            """);
    }

    public void Dispose() => _machine.Dispose();

    [Fact]
    public async Task Unpacks_the_three_programs_and_downloads_them_only_once()
    {
        await PublishAsync("3.7.1");
        PinArchive();

        var (exitCode, output) = await _machine.ShellAsync($"{Script} 3.7.1 &> /dev/null; etcd=$({Script} 3.7.1); \"$etcd\"; \"$etcd\"utl");

        Assert.Equal((0, "etcd Version: 3.7.1\netcdutl Version: 3.7.1\n"), (exitCode, output));
        Assert.Equal(["curl https://github.com/etcd-io/etcd/releases/download/v3.7.1/etcd-v3.7.1-linux-amd64.tar.gz"], _machine.Calls);
    }

    [Fact]
    public async Task The_other_tests_get_the_pinned_release_without_Debian_on_request()
    {
        await PublishAsync("3.5.30");
        PinArchive();

        var (exitCode, output) = await _machine.ShellAsync("etcd=$(PINNED_ETCD=1 operator/deploy/etcd.sh); \"$etcd\"ctl");

        Assert.True(exitCode == 0, output);
        Assert.StartsWith("etcdctl Version: 3.5.30\n", output);
        Assert.StartsWith("curl ", Assert.Single(_machine.Calls));
    }

    [Theory]
    [InlineData("3.7.1", $"{Script} 3.7.1")]
    [InlineData("3.5.30", "PINNED_ETCD=1 operator/deploy/etcd.sh")]
    public async Task An_archive_with_another_checksum_is_rejected_and_leaves_nothing_behind(string version, string command)
    {
        await PublishAsync(version);

        var (exitCode, output) = await _machine.ShellAsync(command);

        Assert.Equal(1, exitCode);
        Assert.Contains("has the SHA-256", output);
        Assert.Empty(Directory.GetFileSystemEntries(_machine.PathOf("home/.cache/raft")));
    }

    [Fact]
    public async Task A_version_without_a_checksum_is_not_downloaded()
    {
        Assert.Equal(2, (await _machine.RunAsync(Script, ["3.6.0"])).ExitCode);
        Assert.Empty(_machine.Calls);
    }

    private async Task PublishAsync(string version)
    {
        var name = $"etcd-v{version}-linux-amd64";
        foreach (var program in (string[])["etcd", "etcdctl", "etcdutl"])
            _machine.Install(program, $"echo {program} Version: {version}", $"state/{name}");
        Assert.Equal((0, ""), await _machine.ShellAsync($"tar -czf \"$STATE/archive\" -C \"$STATE\" {name}"));
    }

    /// <summary>Replaces the checksums in the copy of the script.</summary>
    private void PinArchive()
    {
        var checksum = Convert.ToHexStringLower(SHA256.HashData(File.ReadAllBytes(_machine.PathOf("state/archive"))));
        File.WriteAllText(_machine.PathOf($"repository/{Script}"), Regex.Replace(SimulatedMachine.Read(Script), "[0-9a-f]{64}", checksum));
    }
}
