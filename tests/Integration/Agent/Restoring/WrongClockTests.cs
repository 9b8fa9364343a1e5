// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using System.Text.RegularExpressions;
using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using Raft.Agent.Layout;
using Raft.Agent.Restoring;
using Raft.Agent.RollingBack;
using Raft.Agent.Tests.Harness;
using Raft.Agent.Tests.Stores;
using Raft.AgentApi;
using Raft.Protocol.V1;

namespace Raft.Agent.Tests.Restoring;

/// <summary>Restores to times in logs whose timestamps come from clocks that jump.</summary>
public sealed class WrongClockTests
{
    private const int Writes = 60;

    private static readonly TimeSpan[] Jumps = [.. new[] { 1, -1, 24 * 365, -24 * 365 }.Select(hours => TimeSpan.FromHours(hours))];
    private static readonly DateTimeOffset Noon = new(2026, 1, 1, 12, 0, 0, TimeSpan.Zero);

    /// <summary>The model knows when each write has really happened.</summary>
    [Fact]
    [Trait("Duration", "slow")]
    public async Task A_restore_has_the_state_of_its_time_or_fails_and_lists_the_states_that_fit()
    {
        await using var scenario = await BackupScenario.StartAsync();
        await scenario.Writers.StopAsync();
        var backup = await scenario.BackUpAsync("first");
        for (var seed = 0; seed < ScenarioSize.Select(12, 300); seed++)
        {
            var random = new Random(seed);
            var times = Enumerable.Range(1, Writes).Select(step => backup.CompletedAt.AddSeconds((10 * step) + random.Next(5))).ToList();
            var (jumps, before) = (new TimeSpan[Writes], random.Next(Writes + 1));
            var hasBursts = seed % 3 > 0;
            for (var count = seed % 3 == 1 ? 1 : 4; count > 0; count--)
            {
                var first = hasBursts ? random.Next(Writes) : 4 * random.Next(Writes / 4);
                Array.Fill(jumps, Jumps[random.Next(Jumps.Length)], first, Math.Min(hasBursts ? 1 + random.Next(30) : 1, Writes - first));
            }

            await ReplaceLogAsync(scenario, backup, [.. times.Zip(jumps, (time, jump) => time + jump)], times[^1].AddSeconds(10));
            await using var destination = await RestoreDestination.StartAsync();
            var target = before == 0 ? backup.CompletedAt.AddSeconds(2) : times[before - 1].AddSeconds(2);
            var task = destination.CreateTask(scenario.Store, BackupScenario.Newest(new(target)));

            var result = await new TaskRunner(NullLogger.Instance).RunAsync(task, TestContext.Current.CancellationToken);

            // Each entry is one write.
            List<long> writes = result.Restore is { } restored
                ? [restored.Revision - backup.Revision]
                : [.. Regex.Matches(result.Failure!.Message, "--log-index ([0-9]+)").Select(CountWrites)];
            Assert.True(result.Failure is null or { Reason: AgentFailureReason.TargetAmbiguous }, $"seed {seed}: {result.Failure}");
            Assert.True(writes[^1] >= before, $"seed {seed}: stopped after {writes[^1]} writes instead of {before}");
            if (seed % 3 == 2)
                continue; // bursts from several wrong clocks can agree with each other

            Assert.True(result.Failure is not null || writes[0] == before, $"seed {seed}: restored {writes[0]} writes instead of {before}");

            // Single wrong timestamps, or one burst of them, matter only if they are next to the target.
            var neighbours = jumps[Math.Max(0, before - 2)..Math.Min(Writes, before + 2)];
            if (neighbours.All(jump => jump == TimeSpan.Zero))
                Assert.True(result.Failure is null, $"seed {seed}: {result.Failure}");
        }

        long CountWrites(Match choice) => long.Parse(choice.Groups[1].Value, CultureInfo.InvariantCulture) - backup.LogIndex;
    }

    [Fact]
    public async Task A_rollback_from_the_archive_names_the_candidates_instead_of_choosing()
    {
        await using var scenario = await BackupScenario.StartAsync();
        await scenario.Writers.StopAsync();
        var backup = await scenario.BackUpAsync("first");
        int[] seconds = [10, 20, 40, 50, 15, 25, 35];
        var times = seconds.Select(one => backup.CompletedAt.AddSeconds(one)).ToList();
        await ReplaceLogAsync(scenario, backup, times, backup.CompletedAt.AddHours(1));
        var task = new RollbackTask(scenario.Location, scenario.Members, "/", new(backup.CompletedAt.AddSeconds(30)), "");
        using var repository = scenario.OpenRepository();

        var error = await Assert.ThrowsAsync<AgentException>(() => ArchivedState.RestoreAsync(
            task, repository, new(), (ulong)(backup.LogIndex + seconds.Length), Path.Combine(scenario.Cluster.Folder, "scratch"),
            TimeProvider.System, default));

        Assert.Equal(AgentFailureReason.TargetAmbiguous, error.Reason);
        Assert.Contains($"revision {backup.Revision + 2}, revision {backup.Revision + 6}.", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_error_names_the_earlier_candidate_if_the_archive_ends_with_a_slow_clock()
    {
        await using var scenario = await BackupScenario.StartAsync();
        await scenario.Writers.StopAsync();
        var backup = await scenario.BackUpAsync("first");
        int[] seconds = [10, 20, 40, 50, -3600];
        var times = seconds.Select(one => backup.CompletedAt.AddSeconds(one)).ToList();
        await ReplaceLogAsync(scenario, backup, times, times[^1]);
        var task = new RollbackTask(scenario.Location, scenario.Members, "/", new(backup.CompletedAt.AddSeconds(30)), "");
        using var repository = scenario.OpenRepository();

        var error = await Assert.ThrowsAsync<AgentException>(() => ArchivedState.RestoreAsync(
            task, repository, new(), ulong.MaxValue, Path.Combine(scenario.Cluster.Folder, "scratch"), TimeProvider.System, default));

        Assert.Contains($"also fits log index {backup.LogIndex + 2}.", error.Message, StringComparison.Ordinal);
    }

    /// <summary>Entry N is written at minute N. Backups follow the entries 10, 20 and so on, and the target is after entry 35.</summary>
    [Theory]
    [Trait("Starts", "nothing")]
    [InlineData("no wrong clock", 35)]
    [InlineData("entry 15 is a year ahead", 35)]
    [InlineData("entry 15 is a year ahead, and the log before backup 30 has expired", 35)]
    [InlineData("entry 45 is a day behind", 35)]
    [InlineData("backup 30 is a day ahead", 35)]
    [InlineData("backup 40 is a day behind", 35)]
    [InlineData("entries 28 to 32 and backup 30 are a day ahead", 35)]
    [InlineData("all entries are 15 minutes ahead", 20, 30, 40)]
    public async Task Backups_with_wrong_times_do_not_mislead_the_search(string fault, params int[] expected)
    {
        await using var bucket = await TestBucket.CreateAsync(StoreKind.Volume);
        using var repository = new BackupRepository(bucket.Open(), encryption: null);
        var (day, hasExpired) = (24 * 60, fault.Contains("expired", StringComparison.Ordinal));
        var times = Enumerable.Range(1, 70).Select(index => Noon.AddMinutes(index + (fault[..9], index) switch
        {
            ("entry 15 ", 15) => 365 * day,
            ("entry 45 ", 45) => -day,
            ("entries 2", >= 28 and <= 32) => day,
            ("all entri", _) => 15,
            _ => 0,
        })).ToList();
        var backups =
            from index in hasExpired ? [60, 50, 40, 30] : new[] { 60, 50, 40, 30, 20, 10 }
            let shift = !fault.Contains($"backup {index} {(fault[0] == 'e' ? "are" : "is")}", StringComparison.Ordinal) ? 0
                : index == 30 ? day
                : -day
            let backup = SampleBackups.Create((ulong)index, Noon.AddMinutes(index + shift).AddSeconds(5))
            select backup with { Manifest = backup.Manifest with { Clock = times.Take(index).Max() } };
        await WriteLogAsync(repository, SampleBackups.Location, first: hasExpired ? 31UL : 1, term: 1, times[(hasExpired ? 30 : 0)..]);
        var archive = await LogArchive.ReadAsync(repository, SampleBackups.Location, default);

        var found = await new TimeSearch(repository, new(), [.. backups], archive, Noon.AddMinutes(35.5).ToUnixTimeMilliseconds())
            .RunAsync(default);

        Assert.Equal(expected.Select(index => new Protocol.Place(index)), found!.Places);
    }

    private static async Task ReplaceLogAsync(BackupScenario scenario, BackupResult backup, List<DateTimeOffset> times, DateTimeOffset end)
    {
        using var repository = scenario.OpenRepository();
        foreach (var old in await scenario.ListAsync("log/"))
            await repository.Store.DeleteAsync(old, default);
        var last = await WriteLogAsync(repository, scenario.Location, (ulong)backup.LogIndex + 1, (ulong)backup.Term, times);
        var name = ChainHead.GetName(scenario.Location, last.Chain);
        await repository.Store.PutAsync(name, await repository.SealAsync(name, new ChainHead($"{last}", end, null), default), default);
    }

    private static async Task<SegmentName> WriteLogAsync(
        BackupRepository repository, ClusterLocation cluster, ulong first, ulong term, List<DateTimeOffset> times)
    {
        var (position, last) = (ChainPosition.Begin(cluster, first, term), default(SegmentName));
        var entries = times.Select((time, offset) => new RaftEntry
        {
            Index = first + (ulong)offset,
            Term = term,
            Data = new Command { TimeUnixMs = time.ToUnixTimeMilliseconds(), Put = new() { Key = ByteString.CopyFrom(1) } }.ToByteString(),
        });
        foreach (var chunk in entries.Chunk(7))
        {
            last = (await new ArchiveSegment(position, chunk).WriteAsync(repository, cluster, default)).Name;
            position = position.Advance(chunk);
        }

        return last!;
    }
}
