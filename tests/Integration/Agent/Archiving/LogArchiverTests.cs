// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Layout;
using Raft.Agent.Tests.Harness;
using Raft.Agent.Tests.Stores;
using Raft.AgentApi;
using Raft.ObjectStores;
using Raft.Processes;

namespace Raft.Agent.Tests.Archiving;

public sealed class LogArchiverTests
{
    [Fact]
    [Trait("Scenario", "B4")]
    public async Task Two_archivers_neither_lose_nor_duplicate_an_entry_while_the_leader_changes()
    {
        await using var scenario = await BackupScenario.StartAsync(members: 3);
        var reversed = BackupScenario.Access(Enumerable.Reverse(scenario.Cluster.Members));
        await using var first = scenario.StartArchiver();
        var backup = await scenario.BackUpAsync("first");
        await using (scenario.StartArchiver(scenario.Archiving() with { Members = reversed, DelayMax = TimeSpan.FromMilliseconds(700) }))
        {
            using var interval = new PeriodicTimer(TimeSpan.FromSeconds(ScenarioSize.Select(1, 5)));
            for (var change = 0; change < ScenarioSize.Select(2, 12) && await interval.WaitForNextTickAsync(); change++)
            {
                var leader = await scenario.Cluster.WaitForLeaderAsync();
                await leader.Process!.DisposeAsync();
                scenario.Cluster.Restart(leader);
                await scenario.Cluster.WaitUntilReadyAsync();
                await scenario.Writers.WaitForWritesAsync();
            }
        }

        var verified = await scenario.SucceedAsync(scenario.Verification("first") with { Members = scenario.Members });
        await scenario.Writers.StopAsync();
        var last = await scenario.WaitUntilArchivedAsync(first);

        Assert.True(verified.Verification!.ReplayCompared);
        Assert.True((long)last.Term >= backup.Term + 2);
        Assert.Equal(last.Revision, (await scenario.RestoreAsync(BackupScenario.Newest())).Revision);
        var segments = (await scenario.ListAsync("log/")).Select(SegmentName.TryParse).OfType<SegmentName>().ToList();
        Assert.Contains(segments.Zip(segments.Skip(1)), pair => pair.Second.First <= pair.First.Last);
    }

    [Fact]
    [Trait("Duration", "slow")]
    public async Task A_restarted_archiver_continues_from_the_spare_log()
    {
        await using var scenario = await BackupScenario.StartAsync(options: ["--snapshot-count=20", "--memory-limit=256Mi"]);
        await using (var first = scenario.StartArchiver())
        {
            await first.WaitForStateAsync(ArchiverState.AwaitingBackup);
            await scenario.BackUpAsync("before");
            await first.WaitForStateAsync(ArchiverState.Archiving);
        }

        await scenario.FillAsync(mebibytes: 40);
        var position = await scenario.GetPositionAsync();
        Assert.InRange(position.FirstIndexInMemory, position.FirstIndex + 1, position.CommitIndex + 1);
        await using var archiver = scenario.StartArchiver();
        await scenario.Writers.StopAsync();
        var last = await scenario.WaitUntilArchivedAsync(archiver);

        Assert.Equal(ArchiverState.Archiving, archiver.Status.Archive!.State);
        Assert.Equal(last.Revision, (await scenario.RestoreAsync(scenario.Named("before", RecoveryPoint.Latest))).Revision);
    }

    [Fact]
    [Trait("Duration", "slow")]
    [Trait("Scenario", "B5")]
    public async Task A_stopped_archiver_does_not_delay_compaction_and_reports_the_gap_until_the_next_backup()
    {
        await using var scenario = await BackupScenario.StartAsync(options: ["--snapshot-count=1000", "--log-retention=0"]);
        await using var destination = await RestoreDestination.StartAsync();
        await using (var agent = new AgentProcess(scenario.Archiving()))
        {
            await WaitForStateAsync(agent, ArchiverState.AwaitingBackup);
            await scenario.BackUpAsync("before");
            await WaitForStateAsync(agent, ArchiverState.Archiving);
            await agent.Process.TerminateAsync();
            Assert.Null((await agent.WaitForResultAsync()).Failure);
        }

        await scenario.Writers.WaitForWritesAsync();
        var lost = (await scenario.GetPositionAsync()).Applied;
        await Until.TrueAsync("the member compacts entries that are not archived", async () =>
        {
            await Task.WhenAll(Enumerable.Range(0, 200).Select(number => scenario.PutAsync($"filler/{number}")));
            return (await scenario.GetPositionAsync()).FirstIndex > lost.LogIndex;
        });

        // An unavailable member may still have the entries, so the archiver retries before it accepts a gap.
        var withUnavailable = new MemberAccess([.. scenario.Members.Endpoints, new("down", $"http://127.0.0.1:{FreePort.Take()}")]);
        await using (var retrying = scenario.StartArchiver(scenario.Archiving() with { Members = withUnavailable }))
            await Until.TrueAsync("the archiver retries", () => retrying.Status.Failure?.Reason == AgentFailureReason.MemberUnavailable);

        await using var archiver = scenario.StartArchiver();
        await archiver.WaitForStateAsync(ArchiverState.Gap);
        Assert.InRange((await ExpectUnreachableAsync(RecoveryPoint.Latest)).ReachableIndex ?? 0, 1, (long)lost.LogIndex - 1);

        var after = await scenario.BackUpAsync("after");
        await archiver.WaitForStateAsync(ArchiverState.Archiving);
        await scenario.Writers.StopAsync();
        var last = await scenario.WaitUntilArchivedAsync(archiver);

        Assert.Equal(after.CompletedAt, archiver.Status.Archive!.RecoverableFrom);
        await ExpectUnreachableAsync(new(Revision: lost.Revision));
        await ExpectUnreachableAsync(new(DateTimeOffset.FromUnixTimeMilliseconds(lost.ClockUnixMs)));
        Assert.Null((await scenario.SucceedAsync(scenario.Verification("after"))).Verification!.LogDamage);
        Assert.Equal(last.Revision, (await scenario.RestoreAsync(BackupScenario.Newest(), destination)).Revision);

        Task<AgentFailure> ExpectUnreachableAsync(RecoveryPoint target) =>
            scenario.FailAsync(destination.CreateTask(scenario.Store, BackupScenario.Newest(target)), AgentFailureReason.TargetUnreachable);

        static Task WaitForStateAsync(AgentProcess agent, ArchiverState state) =>
            Until.TrueAsync($"the state is {state}", async () => (await agent.TryReadStatusAsync())?.Archive?.State == state);
    }

    [Fact]
    [Trait("Scenario", "B9")]
    [Trait("Needs", "programs")]
    public async Task Resumes_the_chain_after_a_restart_or_a_store_outage()
    {
        await using var scenario = await BackupScenario.StartAsync(store: StoreKind.Swift);
        var proxy = await scenario.Bucket.StartProxyAsync();
        var task = scenario.Archiving() with { DelayMax = TimeSpan.FromSeconds(1) };
        await scenario.BackUpAsync("first");
        await using (var previous = scenario.StartArchiver(task))
            await scenario.WaitUntilArchivedAsync(previous);
        await using var archiver = scenario.StartArchiver(task);
        await archiver.WaitForStateAsync(ArchiverState.Archiving);

        proxy.Inject(StoreFault.AccessDenied);
        await Until.TrueAsync("the status has the reason", () => archiver.Status.Failure?.Reason == AgentFailureReason.AccessDenied);
        await scenario.Writers.WaitForWritesAsync();
        await scenario.Writers.StopAsync();
        proxy.Heal();

        await Until.TrueAsync("the archiver recovers", () => archiver.Status.Failure is null);
        var verified = await scenario.SucceedAsync(scenario.Verification("first") with { Members = scenario.Members });
        Assert.True(verified.Verification!.ReplayCompared);
    }
}
