// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Google.Protobuf;
using Grpc.Core;
using Raft.Agent.Tests.Harness;
using Raft.AgentApi;
using Raft.KeyValue;
using Raft.KeyValue.Ports;
using Raft.Processes;
using Raft.Protocol;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Storage;

namespace Raft.Agent.Tests.Releases;

/// <summary>Opens the checked-in data of each release, and compares it with the responses of that release's server.</summary>
public sealed class ReleasedDataTests : IAsyncDisposable
{
    private readonly LocalCluster _cluster = new(ServerProgram.Raft, size: 1);

    private LocalMember Member => _cluster.Members[0];

    [Theory]
    [InlineData(Release.First, "stopped")]
    [InlineData(Release.First, "killed")]
    [InlineData(Release.Second, "stopped")]
    [InlineData(Release.Second, "killed")]
    [InlineData(Release.Third, "stopped")]
    [InlineData(Release.Third, "killed")]
    [InlineData(Release.Fourth, "stopped")]
    [InlineData(Release.Fourth, "killed")]
    [InlineData(Release.Fifth, "stopped")]
    [InlineData(Release.Fifth, "killed")]
    [InlineData(Release.Sixth, "stopped")]
    [InlineData(Release.Sixth, "killed")]
    [InlineData(Release.Seventh, "stopped")]
    [InlineData(Release.Seventh, "killed")]
    [InlineData(Release.Eighth, "stopped")]
    [InlineData(Release.Eighth, "killed")]
    [InlineData(Release.Ninth, "stopped")]
    [InlineData(Release.Ninth, "killed")]
    [InlineData(Release.Tenth, "stopped")]
    [InlineData(Release.Tenth, "killed")]
    public async Task Opens_a_data_directory(string release, string directory)
    {
        UseDirectory(release, directory);

        await AssertSessionsAsync();
        await AssertDataAsync();
        if (new Release(release).HasRevisionTimes)
        {
            var history = await SampleData.DescribeHistoryAsync(_cluster.GetChannel(Member));
            Assert.Equal(await File.ReadAllTextAsync(PathOf("history")), history);
        }
    }

    [Theory]
    [InlineData(Release.Sixth, "standby")]
    [InlineData(Release.Sixth, "frozen")]
    [InlineData(Release.Seventh, "standby")]
    [InlineData(Release.Seventh, "frozen")]
    [InlineData(Release.Eighth, "standby")]
    [InlineData(Release.Eighth, "frozen")]
    [InlineData(Release.Ninth, "standby")]
    [InlineData(Release.Ninth, "frozen")]
    [InlineData(Release.Tenth, "standby")]
    [InlineData(Release.Tenth, "frozen")]
    public async Task A_standby_and_a_frozen_source_reject_writes_until_they_are_forced_to_serve(string release, string directory)
    {
        UseDirectory(release, directory);
        _cluster.Program = ServerProgram.Raft with { ReadyPath = "/readyz/follows_leader?voter" };
        await StartAsync();
        var channel = _cluster.GetChannel(Member);
        var (status, root) = (await SampleData.ReadStandbyAsync(channel), await SampleData.LogInAsync(channel));

        Assert.Equal(StandbyState.Parser.ParseJson(await File.ReadAllTextAsync(PathOf($"{directory}-state"))), status.State);
        await Assert.ThrowsAsync<RpcException>(PutAsync);

        var forced = await new Standby.StandbyClient(channel).ChangeAsync(
            new() { ClusterId = status.Header.ClusterId, ForceAtRevision = status.Header.Revision }, root);

        // Force raises the revision and compacts the history, so only the hash and the earlier revisions may differ.
        var (before, after) = ($"revision {status.Header.Revision}:", $"revision {forced.Header.Revision}:");
        var expected = File.ReadLines(PathOf("expected")).SkipWhile(line => !line.StartsWith(before, StringComparison.Ordinal))
            .Select(line => line.Replace(before, after, StringComparison.Ordinal));
        Assert.Equal(expected, (await SampleData.DescribeAsync(channel)).Skip(1));
        Assert.Equal(forced.Header.Revision + 1, (await PutAsync()).Header.Revision);

        Task<PutResponse> PutAsync() => new KV.KVClient(channel).PutAsync(new() { Key = ByteString.CopyFromUtf8("k") }, root).ResponseAsync;
    }

    [Fact]
    public async Task A_migrated_standby_records_the_progress_of_its_comparison()
    {
        UseDirectory(Release.Sixth, "standby");
        _cluster.Program = ServerProgram.Raft with { ReadyPath = "/readyz/follows_leader?voter" };
        await StartAsync();
        var channel = _cluster.GetChannel(Member);
        var (status, root) = (await SampleData.ReadStandbyAsync(channel), await SampleData.LogInAsync(channel));

        var changed = await new Standby.StandbyClient(channel).ChangeAsync(
            new() { ClusterId = status.Header.ClusterId, Report = new() { Report = new() { Comparison = new() } } }, root);

        Assert.NotNull(changed.State.Report.Comparison);
    }

    [Fact]
    public async Task The_history_says_that_an_early_release_has_recorded_no_times()
    {
        UseDirectory(Release.Second, "stopped");
        await StartAsync();

        await using var history = ChildProcess.Start(
            ServerProgram.Raft.Path, ["history", "2/once", $"--endpoints={Member.ClientUrl}", "--user=root:secret"]);

        Assert.Equal(0, await history.WaitForExitAsync());
        Assert.Matches("unknown +Create", history.Output);
    }

    [Fact]
    public async Task Completes_a_migration_that_a_crash_has_interrupted()
    {
        UseDirectory(Release.First, "killed");
        await File.WriteAllTextAsync(Path.Combine(Member.DataDirectory, "identity.tmp"), "{\"version\":1,\"ide");
        await StartAsync();
        await Until.TrueAsync("the migration is logged", () => Member.Process!.Output.Contains("Migrated", StringComparison.Ordinal));
        await Member.Process!.KillAsync(); // the identity is migrated, but the store is not flushed

        await AssertSessionsAsync();
        await AssertDataAsync();
    }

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
    public async Task Restores_a_snapshot(string release)
    {
        new Release(release).ExtractFixture(_cluster.Folder);
        await using var restore = ChildProcess.Start(
            ServerProgram.Raft.Path,
            ["snapshot", "restore", PathOf("snapshot"), $"--data-dir={Member.DataDirectory}", "--bump-revision=0"]);
        Assert.True(await restore.WaitForExitAsync() == 0, restore.Output);

        // Later releases save etcd's format, which has no client sessions.
        if (release == Release.First)
            await AssertSessionsAsync();
        await AssertDataAsync();
    }

    [Theory]
    [InlineData(Release.Second, "plain")]
    [InlineData(Release.Second, "encrypted")]
    [InlineData(Release.Third, "plain")]
    [InlineData(Release.Third, "encrypted")]
    [InlineData(Release.Fourth, "plain")]
    [InlineData(Release.Fourth, "encrypted")]
    [InlineData(Release.Fifth, "plain")]
    [InlineData(Release.Fifth, "encrypted")]
    [InlineData(Release.Sixth, "plain")]
    [InlineData(Release.Sixth, "encrypted")]
    [InlineData(Release.Seventh, "plain")]
    [InlineData(Release.Seventh, "encrypted")]
    [InlineData(Release.Eighth, "plain")]
    [InlineData(Release.Eighth, "encrypted")]
    [InlineData(Release.Ninth, "plain")]
    [InlineData(Release.Ninth, "encrypted")]
    [InlineData(Release.Tenth, "plain")]
    [InlineData(Release.Tenth, "encrypted")]
    public async Task Verifies_and_restores_a_backup_with_its_archived_log(string release, string name)
    {
        new Release(release).ExtractFixture(_cluster.Folder);
        var (store, runner) = (Release.Store(_cluster.Folder, name), new TaskRunner(new ScenarioLogger()));
        await using var destination = await RestoreDestination.StartAsync();

        var restored = await runner.RunAsync(destination.CreateTask(store, BackupScenario.Newest()), default);
        Assert.Null(restored.Failure);
        var verified = await runner.RunAsync(
            new VerifyTask(store, BackupLocation.TryParse(restored.Restore!.Uri)!, _cluster.Folder), default);
        Assert.Equal((null, null), (verified.Failure, verified.Verification?.LogDamage));

        await destination.Member.Process!.TerminateAsync();
        Directory.Move(destination.Member.DataDirectory, Member.DataDirectory);
        await AssertSessionsAsync();
        await AssertDataAsync(enablesAuthentication: true);
    }

    [Theory]
    [InlineData("cluster version")]
    [InlineData("format")]
    public async Task Data_of_a_newer_version_has_its_own_exit_code_and_is_kept(string newer)
    {
        UseDirectory(Release.Second, "stopped");
        var identity = await File.ReadAllBytesAsync(Path.Combine(Member.DataDirectory, "identity"));
        if (newer == "format")
        {
            await SetStoreFormatAsync(99);
        }
        else
        {
            using var directory = DataDirectory.Open(Member.DataDirectory);
            directory.RaiseClusterVersion(99);
        }

        _cluster.Start(Member);

        Assert.Equal(76, await Member.Process!.WaitForExitAsync());
        Assert.Contains($"has {newer} 99", Member.Process.Output, StringComparison.Ordinal);
        Assert.DoesNotMatch("damaged|corrupt|Exception", Member.Process.Output);
        await File.WriteAllBytesAsync(Path.Combine(Member.DataDirectory, "identity"), identity);
        await SetStoreFormatAsync(4);
        await AssertDataAsync();
    }

    [Fact]
    public async Task Exports_the_cluster_version_and_the_connections()
    {
        await StartAsync();
        using var http = new HttpClient();
        var text = "";

        await Until.TrueAsync("the cluster version has risen", async () =>
            (text = await http.GetStringAsync(new Uri(Member.MetricsUrl + "/metrics")))
                .Contains($"raft_server_cluster_version {ClusterVersion.Latest}", StringComparison.Ordinal));

        Assert.Matches($"kestrel_active_connections{{.*server_port=\"{new Uri(Member.MetricsUrl).Port}\"}} [1-9]", text);
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    private string PathOf(string name) => Path.Combine(_cluster.Folder, name);

    private void UseDirectory(string release, string name)
    {
        new Release(release).ExtractFixture(_cluster.Folder);
        Directory.Move(PathOf(name), Member.DataDirectory);
    }

    private Task StartAsync()
    {
        _cluster.Start(Member);
        return _cluster.WaitUntilReadyAsync();
    }

    private async Task SetStoreFormatAsync(byte format)
    {
        using var directory = DataDirectory.Open(Member.DataDirectory);
        using var store = directory.OpenStore(new());
        var batch = new OrderedBatch();
        batch.Put("mstate"u8.ToArray(), (byte[])[format, .. store.Get("mstate"u8)![1..]]);
        store.Write(batch);
        await store.FlushAsync();
    }

    /// <summary>Retries on the stopped store, because the time of a real request would expire the sessions.</summary>
    private async Task AssertSessionsAsync()
    {
        using var directory = DataDirectory.Open(Member.DataDirectory);
        using var ordered = directory.OpenStore(new());
        var (log, recovered) = directory.OpenLog(new());
        log.Dispose();
        using (var machine = new Node.OfflineStateMachine(ordered))
        {
            foreach (var entry in recovered.Entries.Where(entry => entry.Id.Index > machine.Applied.Index))
                machine.Apply(entry);
        }

        var store = new KeyValueStore(ordered);
        var sessions = await File.ReadAllLinesAsync(PathOf("sessions"));
        Assert.Equal(2, sessions.Length);
        foreach (var fields in sessions.Select(line => line.Split(' ')))
        {
            var retry = store.Begin().Apply(new Command
            {
                Session = new() { Session = ulong.Parse(fields[0], CultureInfo.InvariantCulture), Sequence = 1 },
                Identity = new() { User = "root", AuthRevision = store.Auth.Revision },
                Put = new() { Key = ByteString.CopyFromUtf8("once") },
            });
            Assert.Null(retry.Error);
            Assert.Equal(fields[1], $"{((PutResponse)retry.Response!).Header.Revision}");
        }
    }

    private async Task AssertDataAsync(bool enablesAuthentication = false)
    {
        await StartAsync();
        if (enablesAuthentication)
            await new Auth.AuthClient(_cluster.GetChannel(Member)).AuthEnableAsync(new());
        Assert.Equal(await File.ReadAllLinesAsync(PathOf("expected")), await SampleData.DescribeAsync(_cluster.GetChannel(Member)));
    }
}
