// SPDX-License-Identifier: Apache-2.0

using System.Formats.Tar;
using System.IO.Compression;
using Raft.AgentApi;
using Raft.Processes;

namespace Raft.Agent.Tests.Releases;

/// <summary>The programs of a released commit, and the fixture with the data that they wrote.</summary>
internal sealed record Release(string Commit)
{
    public const string First = "8fdf3c5f";
    public const string Second = "d45b4d55";
    public const string Third = "4570d8fd";
    public const string Fourth = "2a9dbd1a";
    public const string Fifth = "1e895333";
    public const string Sixth = "4b47d555";
    public const string Seventh = "8a455e0d";
    public const string Eighth = "ca9c3444";
    public const string Ninth = "d1d51d7a";
    public const string Tenth = "59852b6a";

    public ServerProgram Server => ServerProgram.Raft with { Path = FindProgram("Server") };

    public bool HasRevisionTimes => Commit is not (First or Second or Third or Fourth);

    public bool HasStandbys => HasRevisionTimes && Commit is not Fifth;

    public string Fixture => Repository.Find($"tests/Integration/Agent/Releases/{Commit}.tar.gz");

    /// <summary>Returns the backup store "plain" or "encrypted" in a fixture's folder.</summary>
    public static StoreSettings Store(string folder, string name) => new()
    {
        Volume = new(Directory.CreateDirectory(Path.Combine(folder, name)).FullName),
        Encryption = name == "encrypted" ? new(Path.Combine(folder, "key"), []) : null,
    };

    public string FindProgram(string name) =>
        ToolCache.GetPath($"releases/{Commit}/{name}/Raft.{name}", "tests/build-releases.sh programs");

    /// <summary>Restores the snapshot in the fixture into the data directories of a cluster.</summary>
    public async Task RestoreSnapshotAsync(ServerProgram program, LocalCluster cluster, params string[] flags)
    {
        ExtractFixture(cluster.Folder);
        var members = string.Join(',', cluster.Members.Select(static member => $"{member.Name}={member.PeerUrl}"));
        foreach (var member in cluster.Members)
        {
            string[] arguments =
            [
                "snapshot", "restore", Path.Combine(cluster.Folder, "snapshot"), $"--data-dir={member.DataDirectory}",
                $"--name={member.Name}", $"--initial-advertise-peer-urls={member.PeerUrl}", $"--initial-cluster={members}", .. flags,
            ];
            await using var restore = ChildProcess.Start(program.Path, arguments);
            Assert.True(await restore.WaitForExitAsync() == 0, restore.Output);
        }
    }

    public void ExtractFixture(string folder)
    {
        using var archive = new GZipStream(File.OpenRead(Fixture), CompressionMode.Decompress);
        TarFile.ExtractToDirectory(archive, folder, overwriteFiles: false);
    }
}
