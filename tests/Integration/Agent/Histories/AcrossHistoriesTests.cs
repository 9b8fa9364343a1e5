// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Tests.Harness;
using Raft.AgentApi;
using Raft.Processes;

namespace Raft.Agent.Tests.Histories;

/// <summary>Commands and tasks on a store with several histories of one name.</summary>
public sealed class AcrossHistoriesTests : IAsyncLifetime
{
    private readonly DirectoryInfo _store = Directory.CreateTempSubdirectory("raft-history-tests-");
    private PlainMachine _production = null!;
    private PlainMachine _other = null!;

    public async ValueTask InitializeAsync()
    {
        _production = new(ServerProgram.Raft, AgentProcess.ProgramPath, _store.FullName);
        _other = new(ServerProgram.Raft, AgentProcess.ProgramPath, _store.FullName);
        await _production.StartAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _production.DisposeAsync();
        await _other.DisposeAsync();
        _store.Delete(recursive: true);
    }

    [Fact]
    [Trait("Duration", "slow")]
    public async Task A_time_reaches_across_a_restore_and_a_recovery_without_an_ID()
    {
        DateTimeOffset early;
        await using (await _production.ArchiveAsync())
        {
            await _production.WriteAsync("early");
            early = await _production.AwaitArchiveAsync();
            await _production.WriteAsync("last");
            await _production.AwaitArchiveAsync();
        }

        await _production.StopAsync();
        var outage = DateTimeOffset.UtcNow;
        await _production.RestoreFromStoreAsync();
        await _production.WriteAsync("restored");
        await _production.BackUpAsync();
        await RecoverFromSurvivorAsync();
        await _production.WriteAsync("recovered");
        await _production.BackUpAsync();

        foreach (var (time, expected) in new[] { (early, "early"), (outage, "last") })
        {
            await _production.RunAsync(["rollback", "--prefix=/app/", $"--to={time:O}", "--yes"]);
            var output = await _other.RestoreFromStoreAsync($"--to={time:O}");

            Assert.Equal((expected, expected), (await _production.ReadAsync(), await _other.ReadAsync()));
            var reached = DateTimeOffset.Parse(output.Split("writes up to ")[1].Split(".\n")[0], null);
            Assert.InRange(reached, early.AddMilliseconds(-1), time);
        }

        await _other.RestoreFromStoreAsync();
        Assert.Equal("recovered", await _other.ReadAsync());
    }

    [Theory]
    [Trait("Duration", "slow")]
    [InlineData("1000", "--bump-revision=0", "discarded")]
    [InlineData(null, "--hold-cluster-version", "discarded")]
    [InlineData("0", "--bump-revision=0", null)]
    public async Task A_rollback_to_writes_that_a_restore_has_discarded_takes_them_from_the_parent_or_refuses(
        string? bump, string restoreFlag, string? expected)
    {
        DateTimeOffset kept, discarded;
        await using (await _production.ArchiveAsync())
        {
            await _production.WriteAsync("kept");
            kept = await _production.AwaitArchiveAsync();
            await _production.WriteAsync("discarded");
            discarded = await _production.AwaitArchiveAsync();
        }

        var file = _production.CreatePath();
        await _production.RunAsync(["restore", file, $"--to={kept:O}", .. bump is null ? [] : new[] { $"--bump-revision={bump}" }]);
        await _production.RestoreAsync(file, restoreFlag);
        await _production.WriteAsync("new");

        await _production.RunAsync(["rollback", "--prefix=/app/", $"--to={discarded:O}", "--yes"], expected is null ? 65 : 0);

        Assert.Equal(expected ?? "new", await _production.ReadAsync());
    }

    [Fact]
    [Trait("Duration", "slow")]
    public async Task Both_writers_report_a_rehearsal_and_only_a_restore_asks_about_its_time()
    {
        DateTimeOffset shared;
        string original;
        await _production.WriteAsync("production");
        await using (var archiver = await _production.ArchiveAsync())
        {
            original = (string)(await _production.ListAsync())[0]!["cluster"]!;
            await _other.RestoreFromStoreAsync();
            await _other.WriteAsync("rehearsal");
            await using var rehearsal = await _other.ArchiveAsync();
            shared = DateTimeOffset.UtcNow;
            await Until.TrueAsync("both have passed that time", async () =>
                (await _other.ListAsync()).All(history => (DateTimeOffset)history!["activeAt"]! > shared));

            await Until.TrueAsync("the rehearsal warns", () => rehearsal.Output.Contains("another cluster", StringComparison.Ordinal));
            Assert.Contains("another cluster", await _production.RunAsync(["backup"]), StringComparison.Ordinal);
        }

        var refusal = await _production.RunAsync(["restore", _production.CreatePath(), $"--to={shared:O}"], expected: 64);
        Assert.Contains("more than one was running", refusal, StringComparison.Ordinal);
        await _production.RestoreFromStoreAsync($"--cluster={original}");
        await _production.WriteAsync("mistake");
        await _production.RunAsync(["rollback", "--prefix=/app/", $"--to={shared:O}", "--yes"]);
        Assert.Equal("production", await _production.ReadAsync());
    }

    [Fact]
    [Trait("Duration", "slow")]
    public async Task The_list_shows_the_size_of_an_earlier_history_and_a_small_bump_warns()
    {
        await _production.WriteAsync("first");
        var first = await _production.BackUpAsync();
        await _production.RestoreFromStoreAsync();
        await _production.BackUpAsync();

        var (listed, text) = (await _production.ListAsync(), await _production.RunAsync(["list"]));

        var folder = new DirectoryInfo(Path.Combine(_store.FullName, $"{first}"));
        var bytes = folder.EnumerateFiles("*", SearchOption.AllDirectories).Sum(static file => file.Length);
        Assert.Equal((bytes, $"{first}"), ((long)listed[1]!["storedBytes"]!, (string?)listed[0]!["parent"]));
        Assert.Matches($"(?s)Size: .* in file://\\S+{first}/\n.*To delete one, remove its folder", text);
        Assert.Contains("too small after a jump", await BumpAsync(1_000_000_000), StringComparison.Ordinal);
        Assert.DoesNotContain("too small", await BumpAsync(90_000_000_000_000), StringComparison.Ordinal);

        Task<string> BumpAsync(long bump) =>
            _production.RunAsync(["restore", _production.CreatePath(), $"--cluster={first}", $"--bump-revision={bump}"]);
    }

    [Fact]
    [Trait("Duration", "slow")]
    public async Task The_tasks_of_the_operator_move_to_a_new_folder_after_the_disk_was_rewound()
    {
        await _production.CopyDiskAsync(_other);
        await _other.StopAsync();
        await _production.WriteAsync("abandoned");
        var first = await _production.BackUpAsync();
        var (store, members) = (new StoreSettings { Volume = new(_store.FullName) }, BackupScenario.Access(_production.Cluster.Members));
        var archiving = new ArchiveTask(store, first, members, TimeSpan.FromMilliseconds(200)) { FindsFolder = true };
        await using var archiver = new RunningArchiver(new(new ScenarioLogger()), archiving);
        await archiver.WaitForStateAsync(ArchiverState.Archiving);

        await _production.StopAsync();
        Directory.Delete(_production.Member.DataDirectory, recursive: true);
        Directory.Move(_other.Member.DataDirectory, _production.Member.DataDirectory);
        await _production.StartAsync();
        await archiver.WaitForStateAsync(ArchiverState.AwaitingBackup);
        var backup = new BackupTask(store, new(first, "after"), members) { FindsFolder = true };
        var result = await new TaskRunner(new ScenarioLogger()).RunAsync(backup, default);

        Assert.Equal(first.WithNumber(2), BackupLocation.TryParse(result.Backup!.Uri)!.Cluster);
        await _production.WriteAsync("current");
        await _production.AwaitArchiveAsync();
        await _other.RestoreFromStoreAsync($"--cluster={first.WithNumber(2)}");
        Assert.Equal("current", await _other.ReadAsync());
        await _other.RestoreFromStoreAsync($"--cluster={first}");
        Assert.Equal("abandoned", await _other.ReadAsync());
    }

    /// <summary>The added voter never starts, so the cluster loses its quorum. After the crash, only the log has that voter.</summary>
    private async Task RecoverFromSurvivorAsync()
    {
        var members = new Protocol.Etcd.Cluster.ClusterClient(_production.Cluster.GetChannel(_production.Member));
        await members.MemberAddAsync(new() { PeerURLs = { _other.Member.PeerUrl } });
        await _production.StopAsync();
        await _production.StartAsync("--force-new-cluster");
    }
}
