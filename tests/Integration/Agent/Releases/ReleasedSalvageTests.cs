// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using System.Security.Cryptography;
using System.Text.RegularExpressions;
using Raft.Processes;

namespace Raft.Agent.Tests.Releases;

/// <summary>Salvages the checked-in directories. In "killed", the second half of the data is only in the log.</summary>
public sealed partial class ReleasedSalvageTests : IAsyncDisposable
{
    private const string Database = "killed/store/generation-0000000000000001";

    private readonly LocalCluster _cluster = new(ServerProgram.Raft, size: 1);

    [Theory]
    [InlineData(Release.First)]
    [InlineData(Release.Second)]
    [InlineData(Release.Third)]
    [InlineData(Release.Fourth)]
    [InlineData(Release.Fifth)]
    [InlineData(Release.Sixth)]
    [InlineData(Release.Seventh)]
    [InlineData(Release.Eighth)]
    [InlineData(Release.Ninth)]
    [InlineData(Release.Tenth)]
    public async Task Salvages_all_data_of_a_release(string release)
    {
        new Release(release).ExtractFixture(_cluster.Folder);
        Directory.Delete(PathOf("stopped/log"), recursive: true);

        var stopped = await SalvageAsync(0, "stopped", "--dry-run");
        var killed = await SalvageAsync(0, "killed", PathOf("file"), "--bump-revision=0");

        Assert.Equal(Expected(), Reported(stopped));
        Assert.Equal(Expected(), Reported(killed));
        Assert.Equal(await File.ReadAllLinesAsync(PathOf("expected")), await RestoreAsync());
    }

    [Theory]
    [InlineData("standby", "a standby")]
    [InlineData("frozen", "a frozen source")]
    public async Task Warns_that_a_standby_or_a_frozen_source_becomes_writable(string directory, string role)
    {
        new Release(Release.Sixth).ExtractFixture(_cluster.Folder);

        var output = await SalvageAsync(0, directory, PathOf("file"));

        Assert.Contains($"{role}. A restore gives a second writable cluster", output, StringComparison.Ordinal);
        var carried = Regex.Match(output, "starts at revision ([0-9]{14})").Groups[1].Value;
        Assert.EndsWith($" from {carried} to {carried}", (await RestoreAsync())[0], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("no pointers and no identity", true)]
    [InlineData("damaged identity", true)]
    [InlineData("committed replacement", true)]
    [InlineData("unfinished replacement", true)]
    [InlineData("foreign log", false)]
    [InlineData("foreign log and no identity", false)]
    [InlineData("empty segment", false)]
    public async Task Salvages_what_the_damage_has_left(string damage, bool usesLog)
    {
        new Release(Release.Sixth).ExtractFixture(_cluster.Folder);
        Apply(damage);

        var output = await SalvageAsync(0, "killed", "--dry-run");

        Assert.Equal(usesLog, Reported(output) == Expected());
        Assert.Equal(!usesLog, output.Contains(" 0 further entries", StringComparison.Ordinal));
        Assert.Equal(!damage.EndsWith("replacement", StringComparison.Ordinal), output.Contains("Warning:", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("flipped bit in a table", "keys would be missing")]
    [InlineData("no table", "keys would be missing")]
    [InlineData("two databases", "does not say which database")]
    [InlineData("no store", "contains no database")]
    public async Task Writes_no_file_if_keys_could_be_missing(string damage, string message)
    {
        new Release(Release.Sixth).ExtractFixture(_cluster.Folder);
        Apply(damage);
        var before = Directory.GetFileSystemEntries(_cluster.Folder);

        Assert.Contains(message, await SalvageAsync(65, "killed", PathOf("file")), StringComparison.Ordinal);

        Assert.Equivalent(before, Directory.GetFileSystemEntries(_cluster.Folder), strict: true);
    }

    [Fact]
    public async Task Writes_neither_over_a_file_nor_into_the_directory()
    {
        new Release(Release.Sixth).ExtractFixture(_cluster.Folder);
        Directory.CreateSymbolicLink(PathOf("link"), "killed/log");

        Assert.Contains("never overwritten", await SalvageAsync(64, "killed", PathOf("key")), StringComparison.Ordinal);
        Assert.Contains("within the data directory", await SalvageAsync(64, "killed", PathOf("link/file")), StringComparison.Ordinal);
        Assert.Contains("either a file or --dry-run", await SalvageAsync(64, "killed"), StringComparison.Ordinal);
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    private void Apply(string damage)
    {
        var table = Directory.GetFiles(PathOf(Database), "*.sst").MaxBy(static path => new FileInfo(path).Length)!;
        switch (damage)
        {
            case "no pointers and no identity":
                Array.ForEach(["killed/identity", "killed/lock", "killed/store/CURRENT", $"{Database}/CURRENT"], Delete);
                break;
            case "damaged identity":
                File.WriteAllText(PathOf("killed/identity"), "{");
                break;
            case "committed replacement":
                // The log has been moved into place, but the store and the identity have not.
                Directory.CreateDirectory(PathOf("killed/restoring"));
                Move("killed/store", "killed/restoring/store");
                Move("killed/identity", "killed/restoring/identity");
                Move("standby/store", "killed/store");
                Move("standby/identity", "killed/identity");
                break;
            case "unfinished replacement":
                Delete("standby/identity");
                Move("standby", "killed/restoring");
                break;
            case "foreign log":
                Move("killed/log", "own");
                Move("standby/log", "killed/log");
                break;
            case "foreign log and no identity":
                Apply("foreign log");
                Delete("killed/identity");
                break;
            case "empty segment":
                Array.ForEach(Directory.GetFiles(PathOf("killed/log")), static path => File.WriteAllBytes(path, []));
                break;
            case "flipped bit in a table":
                var bytes = File.ReadAllBytes(table);
                bytes[10] ^= 1;
                File.WriteAllBytes(table, bytes);
                break;
            case "no table":
                File.Delete(table);
                break;
            case "two databases":
                Delete("killed/store/CURRENT");
                Move("stopped/store/generation-0000000000000001", "killed/store/generation-0000000000000002");
                break;
            default:
                Move("killed/store", "own");
                break;
        }

        void Delete(string name) => File.Delete(PathOf(name));

        void Move(string from, string to) => Directory.Move(PathOf(from), PathOf(to));
    }

    /// <summary>Also asserts that the command leaves the directory as it is.</summary>
    private async Task<string> SalvageAsync(int exitCode, string directory, params string[] arguments)
    {
        var before = List();
        await using var process = ChildProcess.Start(ServerProgram.Raft.Path, ["snapshot", "salvage", PathOf(directory), .. arguments]);
        Assert.True(await process.WaitForExitAsync() == exitCode, process.Output);
        Assert.Equal(before, List());
        return process.Output;

        List<string> List() =>
        [
            .. new DirectoryInfo(PathOf(directory)).EnumerateFileSystemInfos("*", SearchOption.AllDirectories)
                .Select(static entry => $"{entry.FullName} {entry.LastWriteTimeUtc.Ticks} {Hash(entry)}").Order(StringComparer.Ordinal),
        ];

        static string Hash(FileSystemInfo entry) =>
            entry is FileInfo { Length: < 1 << 20 } ? Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(entry.FullName))) : "";
    }

    private async Task<List<string>> RestoreAsync()
    {
        var member = _cluster.Members[0];
        await using var restore = ChildProcess.Start(
            ServerProgram.Raft.Path, ["snapshot", "restore", PathOf("file"), $"--data-dir={member.DataDirectory}", "--bump-revision=0"]);
        Assert.True(await restore.WaitForExitAsync() == 0, restore.Output);
        _cluster.Start(member);
        await _cluster.WaitUntilReadyAsync();
        return await SampleData.DescribeAsync(_cluster.GetChannel(member));
    }

    private string PathOf(string name) => Path.Combine(_cluster.Folder, name);

    /// <summary>The first line is "hash H from C to R".</summary>
    private (long Revision, string Hash) Expected() => File.ReadLines(PathOf("expected")).First().Split(' ') switch
    {
        var words => (long.Parse(words[5], CultureInfo.InvariantCulture), words[1]),
    };

    private static (long Revision, string Hash) Reported(string output) => Report().Match(output).Groups switch
    {
        var groups => (long.Parse(groups[1].Value, CultureInfo.InvariantCulture), groups[2].Value),
    };

    [GeneratedRegex(@"Revision: +(\d+).*Hash: +(\d+)", RegexOptions.Singleline)]
    private static partial Regex Report();
}
