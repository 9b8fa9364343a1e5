// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Net.Http.Json;
using System.Security.Cryptography;
using Raft.Agent.Tests.Harness;
using Raft.AgentApi;
using Raft.Processes;

namespace Raft.Agent.Tests.RollingBack;

public sealed class RollbackTests(ITestOutputHelper output)
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Leaves_alone_what_has_changed_after_the_request_and_can_be_repeated_and_undone(bool isCompacted)
    {
        await using var scenario = await BackupScenario.StartAsync();
        await using var archiver = scenario.StartArchiver();
        await scenario.BackUpAsync("first");
        foreach (var key in "abcde")
            await scenario.WriteAsync($"/app/{key}", "good");
        var good = await scenario.GetRevisionAsync();
        await scenario.DeleteAsync("/app/a", "/app/c");
        foreach (var key in "cdef")
            await scenario.WriteAsync($"/app/{key}", "bad");
        var task = await scenario.RequestAsync(good, hasArchive: isCompacted);

        await scenario.WriteAsync("/app/b", "brief");
        await scenario.DeleteAsync("/app/b");
        await scenario.WriteAsync("/app/c", "later");
        await scenario.DeleteAsync("/app/d");
        await scenario.WriteAsync("/app/g", "later");
        await AssertRunAsync(task, new(Created: 1, Changed: 1, Deleted: 1, Modified: 4), "a=good c=later e=good g=later");

        await scenario.DeleteAsync("/app/a");
        await scenario.WriteAsync("/app/f", "again");
        await AssertRunAsync(task, new(Modified: 6), "c=later e=good f=again g=later");

        var undo = await scenario.RequestAsync(task.RequestedRevision!.Value, hasArchive: isCompacted);
        await AssertRunAsync(undo, new(Created: 1, Changed: 3, Deleted: 1), "c=bad d=bad e=bad f=bad");

        async Task AssertRunAsync(RollbackTask run, RollbackCounts counts, string state)
        {
            if (isCompacted)
                await scenario.CompactAsync();
            Assert.Equal((counts, state), ((await scenario.RollBackAsync(run)).Counts, await scenario.DescribeAsync()));
        }
    }

    [Fact]
    public async Task Refuses_before_the_first_write_what_it_cannot_do_safely()
    {
        await using var scenario = await BackupScenario.StartAsync();
        await scenario.Writers.StopAsync();
        var good = await scenario.WriteAsync("/app/a", "good");
        await scenario.BackUpAsync("first");
        var bad = await scenario.WriteAsync("/app/a", "bad");
        var deleted = await scenario.DeleteAsync("/app/a");
        var task = await scenario.RequestAsync(good);

        await scenario.FailAsync(
            task with { Cluster = task.Cluster with { ClusterId = "abc" } }, AgentFailureReason.WrongCluster, "ID abc");
        await scenario.FailAsync(task with { RequestedRevision = deleted + 1 }, AgentFailureReason.InvalidTask, "in the future");
        await scenario.FailAsync(task with { RequestedRevision = good - 1 }, AgentFailureReason.InvalidTask, "after the request");
        await scenario.FailAsync(
            task with { Target = new(DateTimeOffset.UtcNow.AddDays(-1)) }, AgentFailureReason.TargetUnreachable, "raft history");
        await scenario.FailAsync(
            task with { Target = new(DateTimeOffset.UtcNow.AddHours(1)) }, AgentFailureReason.InvalidTask, "time zone");

        await scenario.CompactAsync();
        await scenario.FailAsync(task, AgentFailureReason.TargetUnreachable, "no reachable store");
        task = task with { Store = scenario.Store };
        await scenario.FailAsync(task, AgentFailureReason.SourceCompacted, "Request a new rollback");
        await scenario.FailAsync(task with { Target = new(Revision: bad) }, AgentFailureReason.TargetUnreachable, $"is revision {good}");
        await scenario.FailAsync(
            task with { Target = new(Revision: 1) }, AgentFailureReason.TargetUnreachable, "precedes the oldest backup");
        Assert.Equal("", await scenario.DescribeAsync());

        await scenario.RollBackAsync(task with { RequestedRevision = await scenario.GetRevisionAsync() });
        Assert.Equal("a=good", await scenario.DescribeAsync());
    }

    [Fact]
    public async Task A_preview_dates_the_changes_writes_nothing_and_hands_values_only_to_its_client()
    {
        await using var scenario = await BackupScenario.StartAsync();
        await using var archiver = scenario.StartArchiver();
        await scenario.BackUpAsync("first");
        await scenario.WriteManyAsync(50, valueBytes: 1000, name: new string('k', 300));
        await scenario.WriteAsync("/app/a", "secret-1");
        var good = DateTimeOffset.UtcNow;
        await Until.TrueAsync("the clock has advanced", () => DateTimeOffset.UtcNow > good.AddMilliseconds(1));
        var (changed, deleted) = (await scenario.WriteAsync("/app/a", "secret-2\e"), await scenario.DeleteAsync("/app/k", "/app/l"));
        var reader = new ValueReader(Convert.ToHexStringLower(SHA256.HashData("token"u8)), FreePort.Take());
        var task = await scenario.RequestAsync(new RecoveryPoint(good), hasArchive: true);
        task = task with { IsPreview = true, RequestedRevision = null, Values = reader };

        await using var agent = new AgentProcess(task);
        await Until.TrueAsync("the values are served", TimeSpan.FromMinutes(1), async () =>
            (await agent.TryReadStatusAsync())?.Rollback is { Stage: RollbackStage.ServingValues, Keys: null });
        using var http = new HttpClient { BaseAddress = new($"http://127.0.0.1:{reader.Port}") };
        Assert.Equal(HttpStatusCode.Unauthorized, (await http.GetAsync(http.BaseAddress)).StatusCode);
        http.DefaultRequestHeaders.Authorization = new("Bearer", "token");
        var values = (await http.GetFromJsonAsync<List<PreviewedValues>>(http.BaseAddress))!;
        var preview = (await agent.WaitForResultAsync()).Rollback!;

        Assert.Equal(new(Created: 50, Changed: 1), preview.Counts);
        Assert.Equal(values.Take(preview.Keys!.Count).Select(value => value.Key), preview.Keys.Select(key => key.Key));
        Assert.Contains(new("/app/a", "secret-2\\x1b", "secret-1"), values);
        Assert.Equal([(RollbackAction.Create, deleted), (RollbackAction.Change, changed)],
            preview.Keys.Select(key => (key.Action, key.Revision!.Value)).Distinct());
        Assert.All(preview.Keys, key => Assert.InRange(key.Time!.Value, good, DateTimeOffset.UtcNow));
        Assert.DoesNotContain("secret", agent.Process.Output, StringComparison.Ordinal);
        Assert.Equal(1, await scenario.CountAsync());

        var fromHistory = await scenario.RollBackAsync(task with { Target = new(Revision: preview.TargetRevision), Values = null });
        Assert.Equal((RollbackSource.History, preview.Keys[0]), (fromHistory.Source, fromHistory.Keys![0]));
    }

    [Fact]
    public async Task Returns_to_a_time_without_an_archive_and_gives_each_key_its_own_revision()
    {
        await using var scenario = await BackupScenario.StartAsync();
        await scenario.Cluster.WaitForLatestVersionAsync();
        var (started, good) = (DateTimeOffset.UtcNow.AddMilliseconds(-1), await scenario.WriteManyAsync(300, valueBytes: 10));
        var target = DateTimeOffset.UtcNow.AddMilliseconds(200);
        await Until.TrueAsync("the clock has advanced", () => DateTimeOffset.UtcNow > target.AddMilliseconds(1));
        var deleted = await scenario.DeleteAsync("/app/", "/app0");
        var task = await scenario.RequestAsync(new RecoveryPoint(target), hasArchive: false);

        var preview = await scenario.RollBackAsync(task with { IsPreview = true });
        await scenario.RollBackAsync(task);

        Assert.InRange(preview.TargetRevision!.Value, good, deleted - 1);
        Assert.InRange(preview.TargetTime!.Value, started, target);
        Assert.InRange(preview.Keys![0].Time!.Value, target, DateTimeOffset.UtcNow);
        Assert.Equal(300, (await scenario.ReadAsync()).DistinctBy(pair => pair.ModRevision).Count());
    }

    [Fact]
    public async Task The_preview_warns_of_another_encryption_key()
    {
        await using var scenario = await BackupScenario.StartAsync();
        var (plain, old) = (await scenario.WriteAsync("/app/a", "k8s"), await scenario.WriteAsync("/app/a", "k8s:enc:aescbc:v1:old:1"));
        var rotated = await scenario.WriteAsync("/app/a", "k8s:enc:kms:v2:new:2");
        await scenario.WriteAsync("/app/a", "k8s:enc:kms:v2:new:3");

        Assert.Null(await WarnAsync(rotated));
        Assert.Matches("key aescbc:v1:old, but the newest one uses kms:v2:new", await WarnAsync(old));
        Assert.Matches("key identity,", await WarnAsync(plain));
        await scenario.DeleteAsync("/app/a");
        Assert.Matches("key aescbc:v1:old, but no object", await WarnAsync(old));

        async Task<string?> WarnAsync(long revision) =>
            (await scenario.RollBackAsync(await scenario.RequestAsync(revision) with { IsPreview = true })).Warning;
    }

    [Theory]
    [InlineData("copy", 3600, 0)]
    [InlineData("home", -1, 0)]
    [InlineData("home", 3600, 1)]
    public async Task A_Job_that_was_restored_elsewhere_or_later_writes_nothing(string @namespace, int secondsLeft, int written)
    {
        await using var scenario = await BackupScenario.StartAsync();
        var good = await scenario.WriteAsync("/app/a", "good");
        await scenario.DeleteAsync("/app/a");

        await using var agent = new AgentProcess(await scenario.RequestAsync(good),
        [
            new(AgentProtocol.HomeVariable, "home"), new(AgentProtocol.NamespaceVariable, @namespace),
            new(AgentProtocol.ExpiryVariable, $"{DateTimeOffset.UtcNow.ToUnixTimeSeconds() + secondsLeft}"),
        ]);

        Assert.Equal(written == 0 ? AgentFailureReason.InvalidTask : null, (await agent.WaitForResultAsync()).Failure?.Reason);
        Assert.Equal(written, await scenario.CountAsync());
    }

    [Fact]
    public async Task Checks_the_quota_first_and_frees_space_before_it_uses_some()
    {
        await using var scenario = await BackupScenario.StartAsync();
        var good = await scenario.WriteManyAsync(300, valueBytes: 10, "a");
        await scenario.DeleteAsync("/app/", "/app0");
        await scenario.WriteManyAsync(250, valueBytes: 10, "z");
        var (task, before) = (await scenario.RequestAsync(good), await scenario.ReadAsync());

        await scenario.SetQuotaAsync(new() { Keys = 299 });
        await scenario.FailAsync(task, AgentFailureReason.NoSpace, "allows 299 keys, but the rollback needs 300");
        await scenario.SetQuotaAsync(new() { Bytes = 6899 });
        await scenario.FailAsync(task, AgentFailureReason.NoSpace, "allows 6899 bytes, but the rollback needs 6900");
        Assert.Equal(before, await scenario.ReadAsync());

        await scenario.SetQuotaAsync(new() { Keys = 300, Bytes = 6900 });
        Assert.Equal(new(Created: 300, Deleted: 250), (await scenario.RollBackAsync(task)).Counts);
    }

    [Fact]
    public async Task Does_not_fill_the_store_of_the_other_tenants()
    {
        await using var scenario = await BackupScenario.StartAsync(options: $"--quota-backend-bytes={64 << 20}");
        await scenario.Writers.StopAsync();
        var good = await scenario.WriteManyAsync(4000, valueBytes: 10_000);
        await scenario.DeleteAsync("/app/", "/app0");

        await scenario.FailAsync(await scenario.RequestAsync(good), AgentFailureReason.NoSpace, "Raise quotaBackendBytes");

        Assert.Equal(0, await scenario.CountAsync());
    }

    [Theory]
    [InlineData("--max-txn-ops=8", 10)]
    [InlineData("--max-request-bytes=20000", 10_000)]
    [InlineData("--max-txn-ops=128", 1_570_000)]
    public async Task Stays_within_the_limits_of_the_cluster(string option, int valueBytes)
    {
        await using var scenario = await BackupScenario.StartAsync(options: option);
        var count = valueBytes > 1_000_000 ? 3 : 120;
        for (var number = 0; number < count; number++)
            await scenario.PutAsync($"/app/{number}", valueBytes);
        var good = await scenario.GetRevisionAsync();
        await scenario.DeleteAsync("/app/", "/app0");

        Assert.Equal(count, (await scenario.RollBackAsync(await scenario.RequestAsync(good))).Counts.Created);
        Assert.Equal(count, await scenario.CountAsync());
    }

    [Fact]
    public async Task Reports_what_it_has_written_if_a_compaction_stops_it()
    {
        await using var scenario = await BackupScenario.StartAsync();
        await using var relay = new TcpRelay(scenario.Cluster.Members[0].ClientPort);
        var task = await RequestSlowRollbackAsync(scenario);
        var running = scenario.RunAsync(task.Through(relay));
        await Until.TrueAsync("a key is back", async () => await scenario.CountAsync() > 0);
        while (!running.IsCompleted)
        {
            // Only a watch that reconnects needs the history. The first connection carries the writes.
            var watches = relay.Connections.Skip(1).ToList();
            await scenario.CompactAsync();
            watches.ForEach(watch => watch.Break());
        }

        var result = await running;
        Assert.Equal(
            (AgentFailureReason.SourceCompacted, await scenario.CountAsync()), (result.Failure?.Reason, result.Rollback!.Counts.Created));
    }

    [Fact]
    public async Task Continues_after_it_is_killed_and_while_its_member_restarts()
    {
        await using var scenario = await BackupScenario.StartAsync();
        await scenario.Writers.StopAsync();
        var task = await RequestSlowRollbackAsync(scenario);
        await using (var agent = new AgentProcess(task))
        {
            await Until.TrueAsync("the agent reports progress", TimeSpan.FromMinutes(1), async () =>
                (await agent.TryReadStatusAsync())?.Rollback is { Stage: RollbackStage.Writing, Done: > 0, Total: 1000 });
            await agent.Process.KillAsync();
        }

        var first = await scenario.ReadAsync();
        await scenario.DeleteAsync(first[0].Key.ToStringUtf8());
        var running = scenario.RollBackAsync(task);
        await Until.TrueAsync("more keys are back", async () => await scenario.CountAsync() >= first.Count + 100);
        await scenario.Cluster.Members[0].Process!.KillAsync();
        scenario.Cluster.Restart(scenario.Cluster.Members[0]);

        Assert.Equal(1, (await running).Counts.Modified);
        var all = await scenario.ReadAsync();
        Assert.Equal((999, 1L), (all.Count, all.Max(pair => pair.Version)));
    }

    [Theory]
    [Trait("Duration", "slow")]
    [InlineData(RollbackSource.History)]
    [InlineData(RollbackSource.Backup)]
    public async Task Rolls_back_a_large_prefix_with_a_small_heap(RollbackSource source)
    {
        await using var scenario = await BackupScenario.StartAsync();
        await scenario.Writers.StopAsync();
        var count = ScenarioSize.Select(5_000, 100_000);
        var good = await scenario.WriteManyAsync(count, valueBytes: 1024);
        if (source == RollbackSource.Backup)
            await scenario.BackUpAsync("first");
        await scenario.DeleteAsync("/app/", "/app0");
        if (source == RollbackSource.Backup)
            await scenario.CompactAsync();
        var task = await scenario.RequestAsync(good) with { Store = scenario.Store };

        var (started, peakBytes) = (DateTime.UtcNow, 0L);
        await using var agent = new AgentProcess(task, [new("DOTNET_GCHeapHardLimit", $"{48 << 20:x}")]);
        await Until.TrueAsync("the last key is back", TimeSpan.FromMinutes(10), async () =>
        {
            peakBytes = agent.Process.HasExited ? peakBytes : Math.Max(peakBytes, agent.Process.PeakResidentBytes);
            return agent.Process.HasExited || await scenario.CountAsync() == count;
        });
        var report = (await agent.WaitForResultAsync()).Rollback!;

        output.WriteLine($"Measured the rollback: {DateTime.UtcNow - started}, {peakBytes >> 20} MiB");
        Assert.Equal((source, count, count, count), (report.Source, report.Counts.Created, report.Done, report.Total));
        Assert.Equal(count, await scenario.CountAsync());
    }

    /// <summary>The write rate spreads the batches of this rollback over four seconds.</summary>
    private static async Task<RollbackTask> RequestSlowRollbackAsync(BackupScenario scenario)
    {
        var good = await scenario.WriteManyAsync(1000, valueBytes: 100);
        await scenario.DeleteAsync("/app/", "/app0");
        await scenario.SetQuotaAsync(new() { WriteRate = 20_000 });
        return await scenario.RequestAsync(good);
    }
}
