// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using System.Globalization;
using Grpc.Core;
using Raft.Agent.Tests.Harness;
using Raft.Processes;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using static Raft.Agent.Tests.Following.StandbyPair;

namespace Raft.Agent.Tests.Following;

/// <summary>
/// A standby follows three etcd members through faults, while clients write. The seed selects the faults, their victims and the writes,
/// but not the timing.
/// </summary>
/// <remarks>
/// No compaction may overtake an import, so the source drops its whole history while the snapshot is in transit. Afterwards, the standby
/// is promised nothing without the history that it lacks, so the source keeps exactly that.
/// </remarks>
[Trait("Needs", "programs")]
[Trait("Scenario", "standby")]
public sealed class SourceFaultTests(ITestOutputHelper output)
{
    private const int LargeValues = 32;
    private const int LargeValueBytes = 500_000;

    /// <summary>Keeps the snapshot in transit for half a minute, unless the limit is lifted.</summary>
    private const int ImportBytesPerSecond = 500_000;

    /// <summary>More than the agent's polls cause in the time in which its watch receives as much.</summary>
    private const int WatchBytes = 20_000;

    private static readonly TimeSpan CatchUpTime = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan WriteInterval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan WriteTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan CompactionInterval = TimeSpan.FromSeconds(1);
    private static readonly SourceFault[] Faults = Enum.GetValues<SourceFault>();

    private readonly Stopwatch _started = Stopwatch.StartNew();

    /// <summary>The full size has each fault twice during an import. <c>RAFT_STANDBY_SEED</c> selects one seed.</summary>
    public static TheoryData<int> Seeds => Environment.GetEnvironmentVariable("RAFT_STANDBY_SEED") is { Length: > 0 } seed
        ? [int.Parse(seed, CultureInfo.InvariantCulture)]
        : [.. Enumerable.Range(0, ScenarioSize.Select(2, 2 * Faults.Length))];

    [Theory]
    [Trait("Duration", "slow")]
    [MemberData(nameof(Seeds))]
    public async Task A_standby_catches_up_within_30_seconds_while_a_majority_of_its_source_is_healthy(int seed)
    {
        var (random, importFault) = (new Random(seed), Faults[seed % Faults.Length]);
        var hasLogin = seed % 2 == 1 || importFault == SourceFault.SlowLogins;
        await using var pair = new StandbyPair(isEtcd: true, standbySize: seed % 4 == 2 ? 3 : 1, sourceSize: 3);
        await RunAsync(pair, hasLogin, seed, async source =>
        {
            await ImportAsync(pair, source, importFault);
            foreach (var (fault, victim) in Plan(pair.Source, random, seed).Where(step => hasLogin || step.Fault != SourceFault.SlowLogins))
            {
                var member = victim ?? await FindSenderAsync(pair, source.TrackSender(WatchBytes));
                Log($"{fault}, aimed at member {member.Name}");
                await CheckFaultAsync(pair, source, await source.InjectAsync(fault, member, isImporting: false));
            }
        });
    }

    [Fact]
    [Trait("Duration", "slow")]
    public async Task An_import_resumes_a_broken_watch_and_keeps_its_snapshot()
    {
        await using var pair = new StandbyPair(isEtcd: true, sourceSize: 3);
        await RunAsync(pair, hasLogin: false, seed: 0, async source =>
        {
            // No compaction precedes the fault: it could remove revisions that are still in transit, so that no watch can resume.
            var member = await BeginImportAsync(pair, source);
            var earlier = source.AgentConnections.ToList();
            await source.InjectAsync(SourceFault.BrokenConnections, member, isImporting: true);
            var missed = await source.WriteAsync();
            await Until.TrueAsync(
                "a new watch", () => source.AgentConnections.Except(earlier).Any(static one => one.BytesToClient >= WatchBytes));
            Assert.True(await TryReadAsync(pair) is null, "the watch has resumed only after the import");

            await source.CompactAsync(missed);
            source.LimitRate(0);
            await AssertCatchesUpAsync(pair, await source.WriteAsync(), "after the import");
            Assert.Single(pair.Standby.Agent.Output.Split('\n'), static line => line.StartsWith("Importing", StringComparison.Ordinal));
        });
    }

    /// <summary>
    /// A step without a victim aims at the member that the agent watches. Two short runs share the faults between them. A full run has each
    /// of them twice, the second time in any member.
    /// </summary>
    private static (SourceFault Fault, LocalMember? Victim)[] Plan(LocalCluster source, Random random, int seed)
    {
        var aimed = Faults.Select(static fault => (fault, (LocalMember?)null));
        var anywhere = Faults.Select(fault => (fault, (LocalMember?)source.Members[random.Next(source.Members.Count)]));
        var steps = ScenarioSize.Select(aimed.Where((_, index) => index % 2 == seed % 2), aimed.Concat(anywhere)).ToArray();
        random.Shuffle(steps);
        return steps;
    }

    /// <summary>The keys sort before all ranges that <see cref="RandomHistory"/> deletes.</summary>
    private static async Task FillAsync(FaultySource source)
    {
        await source.WriteAsync();
        for (var number = 0; number < LargeValues; number++)
            await PutAsync(source.Healthy, $"\u0001large/{number}", new('v', LargeValueBytes));
    }

    private static async Task WriteAsync(FaultySource source, int seed, CancellationToken ended)
    {
        var history = new RandomHistory(seed);
        for (var number = 1; !ended.IsCancellationRequested; number++, await Task.Delay(WriteInterval, CancellationToken.None))
        {
            var write = number % 50 == 0
                ? PutExpiringAsync(source.Healthy, $"\u0001expiring/{number}")
                : RandomHistory.SendAsync(history.Next(revision: 0, compacted: 0), source.Healthy);

            // A write can fail in an election, or name a lease whose grant has failed.
            await write.WaitAsync(WriteTimeout, ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        static async Task PutExpiringAsync(CallInvoker member, string key)
        {
            var lease = await new Lease.LeaseClient(member).LeaseGrantAsync(new() { TTL = 2 }, cancellationToken: CancellationToken.None);
            await PutAsync(member, key, lease: lease.ID);
        }
    }

    /// <summary>Once there is a standby, compacts the source up to its revision.</summary>
    private static async Task CompactAsync(StandbyPair pair, FaultySource source, CancellationToken ended)
    {
        for (; !ended.IsCancellationRequested; await Task.Delay(CompactionInterval, CancellationToken.None))
        {
            if (await TryReadAsync(pair) is { } status)
                await source.CompactAsync(status.Header.Revision);
        }
    }

    /// <summary>Returns null before the end of the import, and while the standby does not answer.</summary>
    private static async Task<StandbyStatus?> TryReadAsync(StandbyPair pair)
    {
        try
        {
            return await pair.ReadAsync() is { State.IsStandby: true } status ? status : null;
        }
        catch (RpcException)
        {
            return null;
        }
    }

    private static void AssertAgentRuns(StandbyPair pair) => Assert.False(pair.Standby.Agent.HasExited, "the agent has exited");

    private static async Task<LocalMember> FindSenderAsync(StandbyPair pair, Func<LocalMember?> findSender)
    {
        await Until.TrueAsync("a member sends data to the agent", () => pair.Standby.Agent.HasExited || findSender() is not null);
        AssertAgentRuns(pair);
        return findSender()!;
    }

    /// <summary>Returns the member whose snapshot is in transit.</summary>
    private static async Task<LocalMember> BeginImportAsync(StandbyPair pair, FaultySource source)
    {
        source.LimitRate(ImportBytesPerSecond);
        var findSender = source.TrackSender(LargeValueBytes);
        await pair.StartAgentAsync(source.Endpoints);
        return await FindSenderAsync(pair, findSender);
    }

    /// <summary>Runs a scenario under writes and compactions, and then compares all keys.</summary>
    private async Task RunAsync(StandbyPair pair, bool hasLogin, int seed, Func<FaultySource, Task> scenarioAsync)
    {
        await using var source = new FaultySource(pair.Source, hasLogin);
        await pair.StartSourceAsync();
        await FillAsync(source);
        if (hasLogin)
            await pair.EnableAuthenticationAsync();

        using var ended = new CancellationTokenSource();
        var load = Task.WhenAll(WriteAsync(source, seed, ended.Token), CompactAsync(pair, source, ended.Token));
        try
        {
            await scenarioAsync(source);
            await pair.WaitAsync("the comparison", static status => status.State.Report.IsCompared);
            await ended.CancelAsync();
            await load;
            await AssertEqualAsync(pair, source);
        }
        finally
        {
            await ended.CancelAsync();
            await load.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Log($"the agent's output for seed {seed}:\n{pair.Standby.Agent?.Output}");
        }
    }

    private async Task ImportAsync(StandbyPair pair, FaultySource source, SourceFault fault)
    {
        var member = await BeginImportAsync(pair, source);
        await source.CompactAsync(await source.WriteAsync());
        Log($"{fault} during the import, aimed at member {member.Name}");
        var healAsync = await source.InjectAsync(fault, member, isImporting: true);

        // A watch that has ended at the fault can no longer resume.
        await source.WriteAsync();
        await source.CompactAsync(await source.WriteAsync());
        source.LimitRate(0);
        await CheckFaultAsync(pair, source, healAsync);
    }

    private async Task CheckFaultAsync(StandbyPair pair, FaultySource source, Func<Task> healAsync)
    {
        await AssertCatchesUpAsync(pair, await source.WriteAsync(), "during the fault");
        await healAsync();
        await AssertCatchesUpAsync(pair, await source.WriteAsync(), "after the fault");
    }

    /// <param name="revision">A write that the source has just acknowledged, which shows that a majority is healthy.</param>
    private async Task AssertCatchesUpAsync(StandbyPair pair, long revision, string when)
    {
        var waited = Stopwatch.StartNew();
        await Until.TrueAsync($"the standby catches up {when}", async () =>
        {
            var status = await TryReadAsync(pair);
            AssertAgentRuns(pair);
            Assert.True(waited.Elapsed <= CatchUpTime, $"the standby has not reached revision {revision} in time {when}: {status}");
            return status?.Header.Revision >= revision;
        });
        Log($"    caught up in {waited.Elapsed.TotalSeconds:0.0} s {when}");
    }

    /// <summary>Leases still expire, so the standby is read at the revision of the source's response.</summary>
    private async Task AssertEqualAsync(StandbyPair pair, FaultySource source)
    {
        await source.WriteAsync();
        var expected = await new KV.KVClient(source.Healthy).RangeAsync(new() { Key = Bytes("\0"), RangeEnd = Bytes("\0") });
        await AssertCatchesUpAsync(pair, expected.Header.Revision, "at the end");
        Assert.True(expected.Kvs.Equals((await ListAsync(pair.StandbyCalls, expected.Header.Revision)).Kvs), "the keys differ");
        await pair.WaitAsync("no stall", static status => status.State.Stall is null);
        AssertAgentRuns(pair);
    }

    private void Log(string text) => output.WriteLine($"{_started.Elapsed.TotalSeconds,5:0.0} s  {text}");
}
