// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Agent.Layout;
using Raft.Agent.Tests.Harness;
using Raft.AgentApi;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Agent.Tests.Restoring;

public sealed class PointInTimeTests
{
    [Fact]
    [Trait("Scenario", "B2")]
    public async Task Restores_each_point_in_time_before_a_deletion_by_index_revision_and_time()
    {
        await using var scenario = await BackupScenario.StartAsync();
        await using var archiver = scenario.StartArchiver();
        var first = await scenario.BackUpAsync("first");
        List<StatePosition> moments = [];
        for (var number = 0; number < ScenarioSize.Select(1, 10); number++)
        {
            await scenario.Writers.WaitForWritesAsync(20);
            moments.Add((await scenario.GetPositionAsync()).Applied);
            await scenario.Writers.WaitForWritesAsync(20);
            if (number % 4 == 0)
                await scenario.BackUpAsync($"after-{number}");
        }

        await scenario.Keys.DeleteRangeAsync(new() { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0) });
        await scenario.Writers.StopAsync();
        var times = await ReadCommandTimesAsync(scenario, first.LogIndex, await scenario.WaitUntilArchivedAsync(archiver));

        foreach (var moment in moments)
        {
            var (index, time) = ((long)moment.LogIndex, DateTimeOffset.FromUnixTimeMilliseconds(moment.ClockUnixMs));
            await ExpectAsync(new(LogIndex: index), index);
            await ExpectAsync(new(LogIndex: index, Exclusive: true), index - 1);
            await ExpectAsync(new(Revision: moment.Revision), index);
            await ExpectAsync(new(Revision: moment.Revision, Exclusive: true), index - 1);

            // Concurrent writes can have the same time.
            await ExpectAsync(new(time), first.LogIndex + times.FindIndex(other => other > moment.ClockUnixMs));
            await ExpectAsync(new(time, Exclusive: true), first.LogIndex + times.FindIndex(other => other >= moment.ClockUnixMs));
        }

        async Task ExpectAsync(RecoveryPoint target, long index)
        {
            var restored = await scenario.RestoreAsync(BackupScenario.Newest(target));
            Assert.Equal((index, first.Revision + index - first.LogIndex), (restored.LogIndex, restored.Revision));
        }
    }

    [Fact]
    public async Task Rejects_targets_outside_the_archive_but_accepts_a_time_at_which_the_cluster_was_idle()
    {
        await using var scenario = await BackupScenario.StartAsync();
        await using var destination = await RestoreDestination.StartAsync();
        await using var archiver = scenario.StartArchiver();
        var backup = await scenario.BackUpAsync("first");
        await scenario.Writers.WaitForWritesAsync();
        await scenario.Writers.StopAsync();
        var last = await scenario.WaitUntilArchivedAsync(archiver);
        var idle = DateTimeOffset.UtcNow;
        await archiver.WaitUntilAsync("the idle time is recoverable", progress => progress.RecoverableTo >= idle);

        RecoveryPoint[] outside =
        [
            new(LogIndex: (long)last.LogIndex + 1), new(Revision: last.Revision + 1), new(Revision: last.Revision + 1, Exclusive: true),
            new(idle.AddHours(1)), new(LogIndex: backup.LogIndex - 1), new(Revision: backup.Revision - 1), new(idle.AddHours(-1)),
        ];
        foreach (var origin in outside.Select(BackupScenario.Newest))
            await scenario.FailAsync(destination.CreateTask(scenario.Store, origin), AgentFailureReason.TargetUnreachable);

        await destination.AssertUninitializedAsync();
        Assert.Equal(last.Revision, (await scenario.RestoreAsync(scenario.Named("first", new(idle)), destination)).Revision);
    }

    [Fact]
    [Trait("Scenario", "B6")]
    public async Task Leases_do_not_expire_while_an_hour_of_log_entries_is_replayed()
    {
        await using var scenario = await BackupScenario.StartAsync();
        await using var destination = await RestoreDestination.StartAsync();
        var lease = await new Lease.LeaseClient(scenario.Channel).LeaseGrantAsync(new() { ID = 1, TTL = 1800 });
        await scenario.PutAsync("leased/before", lease: lease.ID);
        var backup = await scenario.BackUpAsync("first");

        // Renewals are not part of the log, so this is the log of a client that has renewed both leases for an hour. The short lease
        // exists only in this log, because it could expire on a running member before the backup.
        var grant = new LeaseGrantRequest { ID = 2, TTL = 2 };
        var put = new PutRequest { Key = ByteString.CopyFromUtf8("leased/after"), Lease = grant.ID };
        Command[] commands =
        [
            new() { TimeUnixMs = backup.CompletedAt.ToUnixTimeMilliseconds(), LeaseGrant = grant },
            new() { TimeUnixMs = backup.CompletedAt.AddHours(1).ToUnixTimeMilliseconds(), Put = put },
        ];
        var (first, term) = ((ulong)backup.LogIndex + 1, (ulong)backup.Term);
        var entries = commands.Select(
            (command, offset) => new RaftEntry { Index = first + (ulong)offset, Term = term, Data = command.ToByteString() });
        using var repository = scenario.OpenRepository();
        await new ArchiveSegment(ChainPosition.Begin(scenario.Location, first, term), [.. entries])
            .WriteAsync(repository, scenario.Location, default);

        var restored = (await scenario.SucceedAsync(destination.CreateTask(scenario.Store, BackupScenario.Newest()))).Restore!;

        await destination.WaitUntilReadyAsync();
        var range = new RangeRequest { Key = put.Key, RangeEnd = ByteString.CopyFromUtf8("leased0"), Revision = backup.Revision + 1 };
        Assert.Equal(backup.LogIndex + commands.Length, restored.LogIndex);
        Assert.Equal([grant.ID, lease.ID], (await new KV.KVClient(destination.Channel).RangeAsync(range)).Kvs.Select(pair => pair.Lease));
        await scenario.Writers.AssertContainedAsync(destination.Channel, backup.Revision);
    }

    /// <summary>Reads the times from the member's log, so that the expected results do not depend on the archive.</summary>
    private static async Task<List<long>> ReadCommandTimesAsync(BackupScenario scenario, long after, StatePosition last)
    {
        using var call = new Archive.ArchiveClient(scenario.Channel).Follow(new() { StartIndex = (ulong)after + 1 });
        List<long> times = [];
        while (after + times.Count < (long)last.LogIndex && await call.ResponseStream.MoveNext(default))
            times.AddRange(call.ResponseStream.Current.Entries.Select(entry => Command.Parser.ParseFrom(entry.Data).TimeUnixMs));
        return times;
    }
}
